#include "runtime/build/remote_source.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <ctime>

#include "runtime/containers/files/root_fs.h"
#include "runtime/images/store/files.h"
#include "runtime/system/http/http_fetch.h"

namespace skein::build {
namespace {

constexpr std::uint32_t kSilenceSeconds = 30;

// "https://host/a/b.tar?x=1" -> "b.tar"
std::string name_in(const std::string& url) {
  const std::string path = url.substr(0, url.find_first_of("?#"));
  const std::size_t host = path.find("://") + 3;
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos || slash < host ? "" : path.substr(slash + 1);
}

// Parses the usual form of an HTTP-date (RFC 9110).
void set_time(int file, const std::string& http_date) {
  std::tm parts = {};
  if (::strptime(http_date.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &parts) == nullptr) return;
  const timespec time{::timegm(&parts), 0};
  const timespec times[2] = {time, time};
  ::futimens(file, times);
}

}  // namespace

Result<CopySource> fetch_source(const std::string& url, const std::string& folder) {
  const std::string name = name_in(url);
  if (name.empty() || name == "." || name == "..")
    return Refusal{Errc::invalid, "cannot determine filename from url: " + images::shown_url(url)};
  const UniqueFd above = open_in_root(folder, "/", O_PATH | O_DIRECTORY);
  const UniqueFd file{::openat(above.get(), name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!file) return images::disk_fault("open " + name, errno);
  images::HttpRequest request;
  request.url = url;
  request.allow_http = url.starts_with("http://");
  request.sink = [&](const images::HttpReply&, std::string_view bytes) {
    return images::write_all(file.get(), bytes, name);
  };
  const auto reply = images::HttpFetch{kSilenceSeconds}.run(request);
  if (!reply) return reply.refusal();
  if (reply->status != 200)
    return Refusal{Errc::invalid,
                   "failed to GET " + images::shown_url(url) + " with status " + std::to_string(reply->status)};
  set_time(file.get(), reply->header("last-modified"));
  return CopySource{folder, "/" + name, false};
}

}  // namespace skein::build
