/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads JSON of which any part may be absent, or of another type. */
#ifndef ADMIN_JSON_H
#define ADMIN_JSON_H

#include <jansson.h>
#include <stdbool.h>
#include <string.h>

#define GET json_object_get
#define EACH(item, array) for (size_t item##_at = 0; ((item) = json_array_get((array), item##_at)); item##_at++)

static inline const char *text_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(GET(object, key));

	return text ? text : "";
}

static inline bool text_is(const json_t *object, const char *key, const char *text)
{
	return !strcmp(text_of(object, key), text);
}

static inline json_int_t number_of(const json_t *object, const char *key)
{
	return json_integer_value(GET(object, key));
}

static inline bool is_set(const json_t *object, const char *key)
{
	return json_is_true(GET(object, key));
}

#endif
