// The Debian package or the archive of Skein in the version of this program, for hosts that lack it.
//
// It is one that tools/package/package has made beside this program; or, if this program was installed from one, that
// one again, packed from the files here and kept in the store's cache/. Any thread.
#pragma once
#include <string>
#include <string_view>

#include "events/base/result.h"

namespace skein::cli {

inline constexpr std::string_view kArchiveSuffix = ".tar.gz";

std::string folder_of_this_program();
// In the form of HostSurvey::system. A Debian package that is built or installed here fits this system.
std::string system_of_this_computer();

// "": there is none, so the programs themselves are to be copied. `cache`: a folder, which need not exist.
// `prefer_archive` decides if there are both.
Result<std::string> find_skein_package(const std::string& cache, bool prefer_archive);

}  // namespace skein::cli
