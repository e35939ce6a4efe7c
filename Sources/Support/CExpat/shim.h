// Expat parses the XML of KML, GPX and workbooks.
#pragma once
#include <expat.h>

// Debian 13 deprecates this function of Expat, and Debian 12 does not have its successor.
#pragma clang diagnostic push
#pragma clang diagnostic ignored "-Wdeprecated-declarations"
static inline XML_Size arbutus_xml_line_number(XML_Parser parser) { return XML_GetCurrentLineNumber(parser); }
#pragma clang diagnostic pop
