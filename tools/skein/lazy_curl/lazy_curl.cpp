// The functions of libcurl that `skein` calls, in the place of the library itself, which is loaded at the first call.
// libcurl brings 25 other libraries, and most commands do not need it. Anything missing here is an error of the linker.
#include <curl/curl.h>
#include <dlfcn.h>

#include <cstdarg>
#include <type_traits>

#include "events/base/check.h"

namespace {

void* find_in_libcurl(const char* name) {
  static void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  CHECK(library != nullptr, "cannot load libcurl.so.4; it is in Debian's package libcurl4");
  void* const found = ::dlsym(library, name);
  CHECK(found != nullptr, name);
  return found;
}

// Later releases of libcurl take a constant URL in curl_url_get.
template <class Result, class First, class... Others>
First first_parameter(Result (*)(First, Others...));
using UrlToRead = decltype(first_parameter(&::curl_url_get));

}  // namespace

#define SKEIN_LAZY(result, name, parameters, arguments)                                                  \
  result name parameters {                                                                               \
    static const auto loaded = reinterpret_cast<std::decay_t<decltype(::name)>>(find_in_libcurl(#name)); \
    return loaded arguments;                                                                             \
  }

extern "C" {

SKEIN_LAZY(CURLcode, curl_global_init, (long flags), (flags))
SKEIN_LAZY(void, curl_free, (void* pointer), (pointer))
SKEIN_LAZY(CURL*, curl_easy_init, (), ())
SKEIN_LAZY(void, curl_easy_cleanup, (CURL * curl), (curl))
SKEIN_LAZY(void, curl_easy_reset, (CURL * curl), (curl))
SKEIN_LAZY(CURLcode, curl_easy_perform, (CURL * curl), (curl))
SKEIN_LAZY(const char*, curl_easy_strerror, (CURLcode code), (code))
SKEIN_LAZY(CURLcode, curl_easy_recv, (CURL * curl, void* buffer, size_t size, size_t* count),
           (curl, buffer, size, count))
SKEIN_LAZY(CURLcode, curl_easy_send, (CURL * curl, const void* buffer, size_t size, size_t* count),
           (curl, buffer, size, count))
SKEIN_LAZY(CURLHcode, curl_easy_header,
           (CURL * curl, const char* name, size_t index, unsigned origin, int request, curl_header** header),
           (curl, name, index, origin, request, header))
SKEIN_LAZY(CURLM*, curl_multi_init, (), ())
SKEIN_LAZY(CURLMcode, curl_multi_cleanup, (CURLM * multi), (multi))
SKEIN_LAZY(CURLMcode, curl_multi_add_handle, (CURLM * multi, CURL* curl), (multi, curl))
SKEIN_LAZY(CURLMcode, curl_multi_remove_handle, (CURLM * multi, CURL* curl), (multi, curl))
SKEIN_LAZY(CURLMcode, curl_multi_perform, (CURLM * multi, int* running), (multi, running))
SKEIN_LAZY(CURLMcode, curl_multi_poll, (CURLM * multi, curl_waitfd more[], unsigned count, int timeout_ms, int* ready),
           (multi, more, count, timeout_ms, ready))
SKEIN_LAZY(CURLMsg*, curl_multi_info_read, (CURLM * multi, int* left), (multi, left))
SKEIN_LAZY(curl_slist*, curl_slist_append, (curl_slist * list, const char* text), (list, text))
SKEIN_LAZY(void, curl_slist_free_all, (curl_slist * list), (list))
SKEIN_LAZY(CURLU*, curl_url, (), ())
SKEIN_LAZY(void, curl_url_cleanup, (CURLU * url), (url))
SKEIN_LAZY(CURLUcode, curl_url_get, (UrlToRead url, CURLUPart part, char** text, unsigned flags),
           (url, part, text, flags))
SKEIN_LAZY(CURLUcode, curl_url_set, (CURLU * url, CURLUPart part, const char* text, unsigned flags),
           (url, part, text, flags))

static_assert(std::is_same_v<curl_off_t, long>);

// The number of an option says which type its value has.
CURLcode curl_easy_setopt(CURL* curl, CURLoption option, ...) {
  static const auto loaded = reinterpret_cast<decltype(&::curl_easy_setopt)>(find_in_libcurl("curl_easy_setopt"));
  va_list values;
  va_start(values, option);
  const bool is_number = option < CURLOPTTYPE_OBJECTPOINT || (option >= CURLOPTTYPE_OFF_T && option < CURLOPTTYPE_BLOB);
  CURLcode code = CURLE_OK;
  if (is_number) {
    const long number = va_arg(values, long);
    code = loaded(curl, option, number);
  } else {
    void* const pointer = va_arg(values, void*);
    code = loaded(curl, option, pointer);
  }
  va_end(values);
  return code;
}

CURLcode curl_easy_getinfo(CURL* curl, CURLINFO info, ...) {
  static const auto loaded = reinterpret_cast<decltype(&::curl_easy_getinfo)>(find_in_libcurl("curl_easy_getinfo"));
  va_list values;
  va_start(values, info);
  const CURLcode code = loaded(curl, info, va_arg(values, void*));
  va_end(values);
  return code;
}
}
