// Most of the 283 C++ files of BoringSSL include these headers. As a module, they are parsed only once.
#ifdef __cplusplus
#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#endif
