#include "netmesh/kernel/low_descriptors.h"

#include <fcntl.h>
#include <linux/netlink.h>
#include <nftables/libnftables.h>
#include <sys/select.h>
#include <sys/socket.h>

#include <mutex>
#include <utility>
#include <vector>

#include "events/base/unique_fd.h"

namespace skein::mesh {
namespace {

// Contexts in use at the same time: three stay open while the process runs, and a sweep has up to 20 more.
constexpr std::size_t kKept = 32;

// Gets the lowest free number.
UniqueFd open_nothing() { return UniqueFd{::open("/dev/null", O_RDONLY | O_CLOEXEC)}; }
bool is_low(const UniqueFd& fd) { return fd && fd.get() < FD_SETSIZE; }

bool is_nft_socket(int fd) {
  int domain = 0;
  int protocol = 0;
  socklen_t size = sizeof domain;
  return ::getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_NETLINK &&
         ::getsockopt(fd, SOL_SOCKET, SO_PROTOCOL, &protocol, &size) == 0 && protocol == NETLINK_NETFILTER;
}

class LowDescriptors {
 public:
  LowDescriptors() { restock(); }

  // The kernel assigns the lowest free number. If another thread takes it first, this one tries again.
  Result<nft_ctx*> new_context() {
    const std::lock_guard lock{mutex_};
    for (std::size_t tries = 0; tries < 2 * kKept; ++tries) {
      UniqueFd next = open_nothing();
      if (!is_low(next)) {
        if (kept_.empty()) break;
        kept_.pop_back();
        continue;
      }
      const int number = next.get();
      next.reset();
      nft_ctx* const context = ::nft_ctx_new(NFT_CTX_DEFAULT);
      if (context == nullptr) return Refusal{Errc::fault, "libnftables: cannot create a context"};
      if (is_nft_socket(number)) return context;
      ::nft_ctx_free(context);
    }
    return Refusal{Errc::exhausted, "libnftables: no file descriptor below 1024 is free"};
  }

  void free_context(nft_ctx* context) {
    const std::lock_guard lock{mutex_};
    ::nft_ctx_free(context);
    restock();
  }

 private:
  void restock() {
    while (kept_.size() < kKept) {
      UniqueFd fd = open_nothing();
      if (!is_low(fd)) return;
      kept_.push_back(std::move(fd));
    }
  }

  std::mutex mutex_;
  std::vector<UniqueFd> kept_;
};

LowDescriptors& low_descriptors() {
  static LowDescriptors all;
  return all;
}

}  // namespace

Result<nft_ctx*> new_nft_context() { return low_descriptors().new_context(); }
void free_nft_context(nft_ctx* context) { low_descriptors().free_context(context); }

}  // namespace skein::mesh
