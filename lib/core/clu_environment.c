/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "clu_environment.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "clu_secret.h"

#define FIRST "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"
#define MAX_NAME 255
#define MAX_VALUE 4096

static bool is_reserved(const char *name)
{
	return !strcmp(name, "PATH") || !strcmp(name, "LC_ALL") || !strncmp(name, "OCF_", strlen("OCF_")) ||
	       !strncmp(name, "HAWSER_", strlen("HAWSER_"));
}

const char *clu_variable_fault(const struct clu_node *variable)
{
	const char *name = clu_node_attr(variable, "name"), *value = clu_node_attr(variable, "value");
	const struct clu_node *other = clu_node_child(clu_node_parent(variable), "variable");

	if (!name || !strspn(name, FIRST) || name[strspn(name, FIRST "0123456789")] || strlen(name) > MAX_NAME)
		return "its name is not valid; use up to 255 letters, digits and _, and no digit first";
	if (is_reserved(name))
		return "PATH, LC_ALL, OCF_* and HAWSER_* are set by the cluster; remove it";
	if (!value || strlen(value) > MAX_VALUE)
		return "its value is missing or longer than 4096 bytes; correct it";
	for (unsigned before = 1; other != variable; other = clu_node_next(other, "variable"), before++) {
		if (before == CLU_MAX_VARIABLES)
			return "there are more than 32; remove some";
		if (clu_node_attr(other, "name") && !strcmp(clu_node_attr(other, "name"), name))
			return "it is there twice; remove one";
	}
	return NULL;
}

static const struct clu_node *first_variable(const struct clu_node *any)
{
	while (any && clu_node_parent(any))
		any = clu_node_parent(any);
	return clu_node_path(any, "environment/variable");
}

size_t clu_environment_secret_at(const struct clu_node *any, const char *text, size_t len, size_t at)
{
	size_t longest = 0;

	for (const struct clu_node *v = first_variable(any); v; v = clu_node_next(v, "variable")) {
		const char *name = clu_node_attr(v, "name"), *value = clu_node_attr(v, "value");
		size_t n = name && value ? clu_secret_at(name, value, text, len, at) : 0;

		longest = n > longest ? n : longest;
	}
	return longest;
}

int clu_environment_read(const struct clu_node *any, struct clu_environment *ret)
{
	unsigned n = 0;

	*ret = (struct clu_environment){ { NULL } };
	for (const struct clu_node *v = first_variable(any); v; v = clu_node_next(v, "variable")) {
		struct clu_buf text = CLU_BUF_INIT;

		if (clu_variable_fault(v))
			continue;
		clu_buf_printf(&text, "%s=%s", clu_node_attr(v, "name"), clu_node_attr(v, "value"));
		if (text.error) {
			clu_buf_free(&text);
			return -ENOMEM;
		}
		ret->list[n++] = text.data;
	}
	return 0;
}

void clu_environment_free(struct clu_environment *e)
{
	for (char **v = e->list; *v; v++) {
		explicit_bzero(*v, strlen(*v));
		free(*v);
		*v = NULL;
	}
}
