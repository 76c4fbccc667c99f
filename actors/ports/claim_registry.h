// ClaimRegistry: which container has which name and address on this node, and who uses which volume, image and network.
// A port to the engine actor, which owns this state.
//
// A user calls use() before it looks for a resource. Whoever removes a resource holds lock_unused() meanwhile. So a
// removal either sees the user, or ends before the user looks. Nothing is stored: containers claim again when the
// daemon starts. Users are ids of containers or builds. Threads: any but an actor's; calls block.
#pragma once
#include <compare>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "events/base/result.h"

namespace skein {

struct NodeResource {
  enum class Kind : unsigned char { volume, image, network, container };
  Kind kind = Kind::volume;
  std::string name;  // of an image or a network: its id; of a build's container: its key
  auto operator<=>(const NodeResource&) const = default;
};

struct ResourceLock {
  std::shared_ptr<void> held;      // the lock ends with it; null: refused, because of the users
  std::vector<std::string> users;  // when the lock was granted or refused
};

struct NetworkAddress {
  std::string network, address;  // without a prefix length
  auto operator<=>(const NetworkAddress&) const = default;
};
using TakenAddresses = std::function<std::set<std::string>(const std::string& network)>;  // by others
using AddressChooser = std::function<Result<std::vector<NetworkAddress>>(const TakenAddresses&)>;

class ClaimRegistry {
 public:
  virtual ~ClaimRegistry() = default;

  // Registers the user at once, and returns when the resource is not locked.
  virtual void use(const NodeResource& resource, const std::string& user) = 0;
  // Releases all claims of the user. Returns the resources that have no user left.
  virtual std::vector<NodeResource> release(const std::string& user) = 0;
  // Locks of one resource are granted in the order of the calls.
  virtual ResourceLock lock(const NodeResource& resource) = 0;
  virtual ResourceLock lock_unused(const NodeResource& resource) = 0;

  // conflict, with Docker's text: another container has the name. A container has two while it is renamed.
  virtual Result<void> claim_name(const std::string& name, const std::string& container) = 0;
  virtual void release_name(const std::string& name, const std::string& container) = 0;

  // Runs `choose`, which must not block, and adds its result to the container's addresses.
  virtual Result<void> claim_addresses(const std::string& container, const AddressChooser& choose) = 0;
  // Sets the container's addresses, and ends its use of other networks. Does not block.
  virtual void set_addresses(const std::string& container, std::vector<NetworkAddress> addresses) = 0;
};

inline Refusal name_in_use(const std::string& name, const std::string& container) {
  return {Errc::conflict, "Conflict. The container name \"/" + name + "\" is already in use by container \"" +
                              container +
                              "\". You have to remove (or rename) that container to be able to reuse that name."};
}

}  // namespace skein
