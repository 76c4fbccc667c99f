// HttpFetch: one HTTP exchange at a time over a kept connection, redirects followed by hand.
//
// Is: libcurl with bounds: connect time, silence, body size, number of redirects. Is not: retries or authorization
// (registry_client.h). Invariants: the Authorization header goes only to the host, port and scheme it was given for
// (redirects elsewhere drop it); https never redirects to http unless `allow_http`; error texts show URLs without user,
// password and query. Threads: one owner, one thread.
// Errors: Errc::unavailable for the network (worth a retry), Errc::invalid for an answer out of bounds, or the sink's.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "events/base/result.h"

namespace skein::images {

struct HttpReply {
  long status = 0;
  std::multimap<std::string, std::string> headers;    // names in lower case
  std::string body;                                   // what the sink did not take
  bool from_elsewhere = false;                        // a redirect has led to another scheme, host or port
  std::string header(const std::string& name) const;  // the first; empty: none
};

struct HttpRequest {
  std::string url;
  std::vector<std::string> headers;  // whole lines, without Authorization
  std::string authorization;         // header value; empty: none
  std::string form;                  // not empty: POST of a form
  std::string method;                // "HEAD", "POST", "PATCH", "PUT"; empty: GET, or POST with a form
  std::string body;                  // of these, whole
  std::string file;                  // or a file's bytes from `file_from` on
  std::uint64_t file_from = 0, file_size = 0;
  std::function<void(std::uint64_t sent)> sent;  // how much of it is on its way
  std::uint64_t from = 0;                        // Range: bytes=<from>-
  std::string certificates;                      // a directory with *.crt, X.cert, X.key; also for redirects
  bool allow_http = false;           // registry is insecure: plain http and unverified certificates are fine
  std::string roots;                 // PEM: the only roots that are trusted; empty: the system's
  bool direct = false;               // uses no proxy
  bool follows = true;               // redirects
  std::uint32_t limit_s = 0;         // for each exchange as a whole; 0: none
  std::uint32_t silence_factor = 1;  // multiplies the time for which the server may be silent
  std::function<bool()> cancelled;   // asked about once a second; may be empty
  // Takes the body of a 200 or 206; without it the body is collected.
  std::function<Result<void>(const HttpReply& head, std::string_view bytes)> sink;
};

// The proxies of all exchanges, by the scheme of their URL: "http://user:password@proxy:3128"; empty: what libcurl
// finds in the environment. `none`: hosts, domains and CIDRs to reach without one, with commas. Loopback never has one.
struct HttpProxies {
  std::string http, https, none;
};
void set_proxies(HttpProxies proxies);  // before the first exchange

class HttpFetch {
 public:
  explicit HttpFetch(std::uint32_t silence_s);
  ~HttpFetch();
  HttpFetch(const HttpFetch&) = delete;
  HttpFetch& operator=(const HttpFetch&) = delete;
  Result<HttpReply> run(const HttpRequest& request);

 private:
  struct Exchange;
  Result<HttpReply> once(const HttpRequest& request, const std::string& url, bool with_authorization);
  void prepare(Exchange& exchange, const std::string& url);
  Result<void> prepare_upload(Exchange& exchange);
  void use_certificates(const std::string& directory);
  void* curl_;
  std::uint32_t silence_s_;
};

// Where a Location header leads, which may be relative.
std::string resolved_url(const std::string& base, const std::string& location);
std::string shown_url(const std::string& url);  // without user, password, query, fragment
// "https://host:443": what decides whether credentials may go along; empty for what is no http(s) URL.
std::string origin_of(const std::string& url);

}  // namespace skein::images
