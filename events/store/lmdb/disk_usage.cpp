#include "events/store/lmdb/disk_usage.h"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <system_error>

namespace skein {
namespace {

// LMDB's database 0 holds lists of free pages, each of which begins with their number.
std::uint64_t count_free_pages(const LmdbTxn& txn) {
  LmdbCursor cursor;
  if (cursor.open(txn, 0) != 0) return 0;
  std::uint64_t pages = 0;
  for (int code = cursor.move(MDB_FIRST); code == 0; code = cursor.move(MDB_NEXT)) {
    std::size_t listed = 0;
    std::memcpy(&listed, cursor.value().data(), std::min(sizeof listed, cursor.value().size()));
    pages += listed;
  }
  return pages;
}

std::uint64_t bytes_of_files_in(const std::string& directory) {
  std::uint64_t bytes = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator file{directory, error}, end; !error && file != end; file.increment(error)) {
    std::error_code gone;
    const std::uintmax_t size = file->file_size(gone);
    bytes += gone ? 0 : size;
  }
  return bytes;
}

}  // namespace

DiskUsage usage_of(const LmdbEnv& env) {
  LmdbTxn txn;
  if (!env.begin_read(txn)) return {};
  MDB_envinfo info{};
  MDB_stat stat{};
  if (mdb_env_info(mdb_txn_env(txn.raw()), &info) != 0 || mdb_env_stat(mdb_txn_env(txn.raw()), &stat) != 0) return {};
  const std::uint64_t pages = info.me_last_pgno + 1;
  return {(pages - std::min(pages, count_free_pages(txn))) * stat.ms_psize, bytes_of_files_in(env.directory())};
}

}  // namespace skein
