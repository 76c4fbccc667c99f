#include "runtime/images/registry/registry_upload.h"

#include "events/base/text.h"
#include "events/base/text_encoding.h"

namespace skein::images {
namespace {

constexpr std::uint32_t kCommitSilenceFactor = 20;  // the registry may hash or copy the whole layer before it answers

HttpRequest request_of(const char* method, std::string url) {
  HttpRequest request;
  request.method = method;
  request.url = std::move(url);
  return request;
}

// Parses "0-1023": the number of bytes that the registry has.
std::uint64_t end_of_range(const std::string& range) {
  const std::size_t dash = range.find('-');
  const auto last = dash == std::string::npos ? 0 : leading_number<std::uint64_t>(range.substr(dash + 1));
  return last == 0 ? 0 : last + 1;
}

}  // namespace

Result<bool> RegistryUpload::has(const std::string& digest) {
  const auto reply = registry_.call(request_of("HEAD", registry_.url("blobs", digest)));
  if (!reply) return reply.refusal();
  if (reply->status == 200) return true;
  if (reply->status == 404) return false;
  return registry_.refusal_of(*reply);
}

Result<bool> RegistryUpload::mount(const std::string& digest, const std::string& from) {
  const std::string query = "?mount=" + percent_encode(digest) + "&from=" + percent_encode(from);
  registry_.set_mount_source(from);
  const auto reply = registry_.call(request_of("POST", registry_.url("blobs", "uploads/") + query));
  if (reply && reply->status == 201) return true;  // 202: the registry has begun an upload instead, which will expire
  registry_.set_mount_source("");                  // the token service may refuse a token for that repository
  if (!reply && reply.refusal().code == Errc::unavailable) return reply.refusal();
  return false;
}

Result<std::string> RegistryUpload::open() {
  const std::string url = registry_.url("blobs", "uploads/");
  const auto reply = registry_.call(request_of("POST", url));
  if (!reply) return reply.refusal();
  if (is_worth_a_retry(reply->status)) return Refusal{Errc::unavailable, registry_.refusal_of(*reply).text};
  if (reply->status != 202) return registry_.refusal_of(*reply);
  return resolved_url(url, reply->header("location"));
}

// unavailable: another attempt may succeed. With 404 and 416, the registry has lost the upload or a part of it.
Refusal RegistryUpload::failure_of(Upload& upload, const HttpReply& reply) const {
  Refusal refusal = registry_.refusal_of(reply);
  upload.asked = retry_after(reply);
  if (is_worth_a_retry(reply.status)) {
    refusal.code = Errc::unavailable;
  } else if (reply.status == 404 || reply.status == 416 || upload.from > 0) {
    refusal.code = Errc::unavailable;
    upload.location.clear();
  }
  return refusal;
}

Result<void> RegistryUpload::send_rest(Upload& upload, const Descriptor& blob, const std::string& file,
                                       const Sent& sent) {
  if (upload.location.empty()) {
    const auto location = open();
    if (!location) return location.refusal();
    upload.location = *location;
  }
  HttpRequest request = request_of("PATCH", upload.location);
  request.headers = {"Content-Type: application/octet-stream"};
  if (upload.from > 0)
    request.headers.push_back("Content-Range: " + std::to_string(upload.from) + "-" + std::to_string(blob.size - 1));
  request.file = file;
  request.file_from = upload.from;
  request.file_size = blob.size;
  request.sent = sent;
  const auto patched = registry_.call(std::move(request), false);
  if (!patched) return patched.refusal();
  if (patched->status / 100 != 2) return failure_of(upload, *patched);
  if (const std::string next = patched->header("location"); !next.empty())
    upload.location = resolved_url(upload.location, next);
  const char* joint = upload.location.find('?') == std::string::npos ? "?" : "&";
  HttpRequest closing = request_of("PUT", upload.location + joint + "digest=" + percent_encode(blob.digest));
  closing.silence_factor = kCommitSilenceFactor;
  const auto closed = registry_.call(std::move(closing));
  if (!closed) return closed.refusal();
  if (closed->status == 404)  // also the answer to a repeated request, if the first one has succeeded
    if (const Result<bool> is_there = has(blob.digest); is_there && *is_there) return {};
  if (closed->status != 201) return failure_of(upload, *closed);
  return {};
}

// Where the next attempt begins. The registry `distribution` cancels an upload that was interrupted, and answers 404.
RegistryUpload::Upload RegistryUpload::resumed(const Upload& upload, std::uint64_t size) {
  Upload rest;
  if (upload.location.empty()) return rest;
  const auto reply = registry_.call(request_of("", upload.location), false);
  if (!reply || reply->status != 204) return rest;
  const std::uint64_t there = end_of_range(reply->header("range"));
  if (there == 0 || there >= size) return rest;
  const std::string next = reply->header("location");
  rest.location = next.empty() ? upload.location : resolved_url(upload.location, next);
  rest.from = there;
  return rest;
}

Result<void> RegistryUpload::put_file(const Descriptor& blob, const std::string& file, const Sent& sent) {
  Upload upload;
  for (int failures = 1;; ++failures) {
    Result<void> done = send_rest(upload, blob, file, sent);
    if (done || done.refusal().code != Errc::unavailable) return done;
    if (!registry_.wait_to_retry(RetryKind::blob, failures, upload.asked)) return done;
    upload = resumed(upload, blob.size);
  }
}

Result<void> RegistryUpload::put_text(const Descriptor& blob, const std::string& text) {
  const auto location = open();
  if (!location) return location.refusal();
  const char* joint = location->find('?') == std::string::npos ? "?" : "&";
  HttpRequest request = request_of("PUT", *location + joint + "digest=" + percent_encode(blob.digest));
  request.headers = {"Content-Type: application/octet-stream"};
  request.body = text;
  const auto reply = registry_.call(std::move(request));
  if (!reply) return reply.refusal();
  return reply->status == 201 ? Result<void>{} : registry_.refusal_of(*reply);
}

Result<void> RegistryUpload::put_manifest(const std::string& tag, const std::string& media_type,
                                          const std::string& text) {
  HttpRequest request = request_of("PUT", registry_.url("manifests", tag));
  request.headers = {"Content-Type: " + media_type};
  request.body = text;
  const auto reply = registry_.call(std::move(request));
  if (!reply) return reply.refusal();
  return reply->status == 201 ? Result<void>{} : registry_.refusal_of(*reply);
}

}  // namespace skein::images
