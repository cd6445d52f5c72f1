/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The argument of libxml2's error handlers, which is const since 2.12. */
#ifndef COMPAT_XML_H
#define COMPAT_XML_H

#include <libxml/parser.h>

#if LIBXML_VERSION >= 21200
typedef const xmlError compat_xml_error;
#else
typedef xmlError compat_xml_error;
#endif

#endif
