// What images, registries and container processes send.
#include <nlohmann/json.hpp>

#include "runtime/containers/files/volume_mount.h"
#include "runtime/containers/logs/log_format.h"
#include "runtime/containers/oci/image_health.h"
#include "runtime/containers/oci/seccomp.h"
#include "runtime/containers/oci/user.h"
#include "runtime/images/archive/decompressed_stream.h"
#include "runtime/images/archive/tar_reader.h"
#include "runtime/images/image_document.h"
#include "runtime/images/manifest.h"
#include "runtime/images/reference.h"
#include "runtime/images/registry/registry_auth.h"
#include "runtime/images/store/layer_record.h"
#include "runtime/images/store/layer_tree.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

ByteSource source_of(std::string_view bytes) {
  return [bytes](char* into, std::size_t size) mutable {
    const std::size_t count = bytes.copy(into, size);
    bytes.remove_prefix(count);
    return Result<std::size_t>{count};
  };
}

}  // namespace

SKEIN_FUZZ(accounts, "root:x:0:0:root:/root:/bin/sh\nana:x:1000:1001:Ana:/home/ana:/bin/sh\n", "staff:x:50:ana,bob\n") {
  const std::string text{input};
  for (const char* typed : {"", "ana", "1000", "ana:staff", "7:8"}) (void)resolve_user(typed, {"staff"}, {text, text});
}

SKEIN_FUZZ(archive_path, "a/./b/../c", "/", "../out") {
  const auto path = images::layer_path(std::string{input});
  if (!path) return;
  const std::string text = "/" + path->text() + "/";
  CHECK(text.find("/../") == std::string::npos, "a path leads out");
}

SKEIN_FUZZ(archive_headers, fuzz::bytes("\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x03"), std::string(1024, '\0')) {
  images::DecompressedStream plain{source_of(input)};
  images::TarReader reader{plain.source()};
  for (auto entry = reader.next(); entry && *entry != nullptr; entry = reader.next()) {
    (void)images::layer_path(images::entry_path(*entry));
    (void)images::entry_link_target(*entry);
    if (!reader.data([](const char*, std::size_t, std::int64_t) { return Result<void>{}; })) return;
  }
}

// A ustar header with a size, one that speaks of the next entry, and content.
const std::string& small_archive() {
  static const std::string archive = [] {
    std::string header(512, '\0');
    header.replace(0, 4, "file").replace(124, 11, "00000000005").replace(156, 1, "0").replace(257, 5, "ustar");
    std::string longer = header;
    longer.replace(156, 1, "x").replace(124, 11, "00000000014");
    return longer + "12 path=ab\n" + std::string(500, '\0') + header + "hello" + std::string(507 + 1024, '\0');
  }();
  return archive;
}

SKEIN_FUZZ(layer_record, small_archive(), std::string(1024, '\0')) {
  images::LayerRecorder recorder{"/dev/null"};
  recorder.take(input.substr(0, input.size() / 3));
  recorder.take(input.substr(input.size() / 3));
  const auto size = recorder.finish();
  CHECK(!size || *size == input.size(), "bytes were lost");
}

SKEIN_FUZZ(manifest, R"({"schemaVersion":2,"config":{"digest":"sha256:0","size":1},"layers":[]})",
           R"({"manifests":[]})") {
  const std::string text{input};
  (void)images::parse_manifest(text, "");
  (void)images::parse_image_document(text);
  (void)parse_image_health(text);
}
SKEIN_FUZZ_LARGE(manifest, R"({"rootfs":{"type":"layers"},"config":{"x":)" + fuzz::nested("[", "", "]") + "}}",
                 R"({"rootfs":{"type":"layers"},"config":{"x":)" + fuzz::nested("[", "", "]", 198) + "}}",
                 R"({"manifests":[)" + fuzz::repeated("{},") + "{}]}")

SKEIN_FUZZ(registry_words, "localhost:5000/a/b:1@sha256:00", R"(Bearer realm="https://x/token",service="y")") {
  if (const auto reference = images::parse_reference(std::string{input}))
    CHECK(static_cast<bool>(images::parse_reference(reference->text())), "what was written is not read back");
  (void)images::parse_challenge(input);
}

SKEIN_FUZZ(log_line, "2026-01-01T00:00:00.000000000+00:00 stdout F text", "2026-01-01T00:00:00.0+02:00 stderr P ") {
  LineJoiner joiner;
  for (int n = 0; n < 2; ++n)
    if (const auto piece = parse_log_line(input)) (void)joiner.add(*piece);
}

SKEIN_FUZZ(seccomp, R"({"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{"names":["a"],"action":"X"}]})", "{}") {
  Privileges privileges;
  privileges.set_seccomp_mode("custom");
  privileges.set_seccomp_profile(std::string{input});
  (void)seccomp_profile(privileges, {"CAP_KILL"});
}

SKEIN_FUZZ(mount_options, "ro,nosuid,addr=10.0.0.1", ",,") { (void)mount_words(std::string{input}); }

}  // namespace skein
