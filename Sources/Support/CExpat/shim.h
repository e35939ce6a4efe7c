// Expat parses the XML of KML, GPX and workbooks.
#pragma once
#include <expat.h>
