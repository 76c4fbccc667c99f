// Paths that depend on the distribution, or on how Skein was installed. Any thread.
#pragma once
#include <unistd.h>

#include <filesystem>
#include <string>

namespace skein {

// The folder of the programs that come with Skein's archive (crun, conmon, ps ...). For other installations the result
// is a folder that does not exist, and that only root could make: a path beside the program might be in /tmp.
inline std::string bundled_programs_folder() {
  std::error_code unreadable;
  const std::filesystem::path program = std::filesystem::read_symlink("/proc/self/exe", unreadable);
  if (!program.string().starts_with("/usr/local/lib/skein/")) return "/usr/libexec/skein";
  return program.parent_path().parent_path() / "libexec/skein";
}

// The file with the certificate authorities that this system trusts. The libcurl in Skein's archive knows only Debian's
// path, which is also the result if there is no such file.
inline const char* system_authorities_file() {
  constexpr const char* kDebian = "/etc/ssl/certs/ca-certificates.crt";
  for (const char* path : {kDebian, "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                           "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"})
    if (::access(path, R_OK) == 0) return path;
  return kDebian;
}

}  // namespace skein
