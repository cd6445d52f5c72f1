/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "console_series.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define GET json_object_get
#define KEY_SIZE 600

static const char *text(const json_t *object, const char *key)
{
	return json_is_string(GET(object, key)) ? json_string_value(GET(object, key)) : "";
}

static json_int_t number(const json_t *object, const char *key)
{
	return json_integer_value(GET(object, key));
}

static json_t *child(json_t *parent, const char *key)
{
	if (!GET(parent, key))
		json_object_set_new(parent, key, json_object());
	return GET(parent, key);
}

static void add(json_t *series, const char *rule, const char *field, json_int_t n)
{
	json_t *fields = child(series, rule);

	json_object_set_new(fields, field, json_integer(number(fields, field) + n));
}

static void sample_copy(json_t *sample, const json_t *replica, const char *node)
{
	json_t *series = child(sample, text(replica, "of"));
	char field[KEY_SIZE];

	add(series, "min", "standbys", !strcmp(text(replica, "role"), "standby") && json_is_true(GET(replica, "in_sync")));
	snprintf(field, sizeof(field), "lag_bytes/%s", node);
	if (GET(replica, "lag_bytes"))
		add(series, "max", field, number(replica, "lag_bytes"));
}

static void sample_virtual(json_t *sample, const json_t *router, const json_t *virtual)
{
	char key[KEY_SIZE];
	json_t *series, *server;

	snprintf(key, sizeof(key), "virtual:%s/%s", text(router, "name"), text(virtual, "name"));
	series = child(sample, key);
	/* lvs.cf may repeat a name. Its servers then add up, and its time does not. */
	json_object_set(child(series, "sum"), "ms", GET(router, "now_ms"));
	for (size_t i = 0; (server = json_array_get(GET(virtual, "servers"), i)); i++) {
		snprintf(key, sizeof(key), "connections/%s", text(server, "name"));
		if (GET(server, "connections"))
			add(series, "sum", key, number(server, "connections"));
		add(series, "min", "serving", !strcmp(text(server, "state"), "up") && !strcmp(text(server, "mode"), "enabled"));
		add(series, "max", "servers", 1);
	}
}

json_t *console_series_sample(const json_t *availability, const json_t *cluster, const json_t *routers)
{
	json_t *sample = json_object(), *item, *virtual;

	for (size_t i = 0; (item = json_array_get(GET(availability, "availability"), i)); i++)
		for (const char *const *field = (const char *[]){ "up_ms", "down_ms", "planned_ms", NULL }; *field; field++)
			add(child(sample, text(item, "service")), "sum", *field, number(item, *field));
	for (size_t i = 0; (item = json_array_get(GET(cluster, "services"), i)); i++)
		if (GET(item, "replica"))
			sample_copy(sample, GET(item, "replica"), text(GET(item, "instance"), "node"));
	for (size_t i = 0; (item = json_array_get(routers, i)); i++)
		for (size_t k = 0; !strcmp(text(item, "state"), "running") && (virtual = json_array_get(GET(item, "virtuals"), k)); k++)
			sample_virtual(sample, item, virtual);
	return sample;
}

static void keep_extremes(json_t *kept, json_t *series, const char *rule, int sign)
{
	const char *field;
	json_t *value;

	json_object_foreach(GET(series, rule), field, value) {
		json_t *fields = child(kept, rule);

		if (!GET(fields, field) || sign * json_integer_value(value) > sign * number(fields, field))
			json_object_set(fields, field, value);
	}
}

void console_series_add(json_t *slot, const json_t *previous, json_t *sample)
{
	const char *name, *field;
	json_t *series, *value;

	json_object_foreach(sample, name, series) {
		const json_t *before = GET(GET(previous, name), "sum");

		json_object_foreach(GET(series, "sum"), field, value) {
			if (GET(before, field) && json_integer_value(value) > number(before, field))
				add(child(slot, name), "sum", field, json_integer_value(value) - number(before, field));
		}
		keep_extremes(child(slot, name), series, "min", -1);
		keep_extremes(child(slot, name), series, "max", 1);
	}
}
