#include "tools/skein/migrate/engine_pipe.h"

#include <future>
#include <istream>

#include "tools/skein/client/byte_queue.h"
#include "tools/skein/format/json_part.h"

namespace skein::cli {
namespace {

// Uploads of images report an error in a line of the response.
Result<void> upload_from(EngineClient& to, const EngineClient::Call& call) {
  std::string error;
  auto done = to.lines(call, [&](const Json& line) {
    if (error.empty()) error = text_part(line, "error");
    return true;
  });
  if (!done) return done;
  return error.empty() ? Result<void>{} : Refusal{Errc::fault, error};
}

}  // namespace

Refusal interrupted() { return {Errc::unavailable, "interrupted", Detail::interrupted}; }

bool is_interrupted(const Refusal& refusal) { return refusal.detail == Detail::interrupted; }

ArchiveSource download_of(EngineClient& from, EngineClient::Call call) {
  return [&from, call = std::move(call)](const EngineClient::Take& take) { return from.stream(call, take); };
}

Result<void> transfer(const ArchiveSource& source, EngineClient& to, EngineClient::Call upload,
                      const Transferred& told) {
  ByteQueue queue;
  bool stopped = false;
  auto packed = std::async(std::launch::async, [&] {
    auto done = source([&](std::string_view bytes) {
      stopped = stopped || !told(queue.written());
      return !stopped && queue.write(bytes);
    });
    queue.end(done && !stopped);
    return done;
  });
  QueueBuffer buffer{queue};
  std::istream archive{&buffer};
  upload.upload = &archive;
  auto uploaded = upload_from(to, upload);
  queue.abandon();
  const auto whole = packed.get();
  if (stopped) return interrupted();
  if (!uploaded && !archive.bad()) return uploaded;  // the engine refused it, and the connection was not cut off
  return whole ? uploaded : whole;
}

}  // namespace skein::cli
