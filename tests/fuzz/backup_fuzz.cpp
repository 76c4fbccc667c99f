// The secret that names the repository for backups.
#include <string>

#include "events/base/check.h"
#include "events/base/text_file.h"
#include "events/domain/backup.h"
#include "tests/fuzz/fuzz.h"

namespace skein {
namespace {

SKEIN_FUZZ(backup_repository, "RESTIC_REPOSITORY=/srv/b\nRESTIC_PASSWORD=a # b\n",
           "\xef\xbb\xbf# c\r\nexport RESTIC_REPOSITORY='sftp:u@h:/b'\r\nRESTIC_PASSWORD=\"a\\\"\"\r\nAWS_REGION=x") {
  const auto read = backup::parse_repository(input);
  if (!read) return;
  CHECK(!read->password.empty());
  for (const std::string& line : read->environment(read->password)) {
    CHECK(backup::is_allowed_variable(line.substr(0, line.find('='))));
    CHECK(is_utf8(line) && line.find('\0') == std::string::npos, "it fits into an order and an environment");
  }
}

}  // namespace
}  // namespace skein
