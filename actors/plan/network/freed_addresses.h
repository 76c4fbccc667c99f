// FreedAddresses: the addresses on overlay networks that were freed recently, computed from the log alone.
//
// The View does not contain them, because a task or service is removed together with its addresses, so every manager
// follows the log for them. A new leader must not assign such an address before all kernels have forgotten its last
// holder (address_book.h). From before the snapshot with which this manager started, only ended tasks are known. Cost:
// a pointer for each node and service, and the addresses freed within AddressBook::kLeaseNs. One owner, no clock.
#pragma once
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "actors/plan/network/address_book.h"
#include "events/base/id_map.h"
#include "events/views/view.h"

namespace skein::plan {

struct FreedAddress {
  AddressBook::Address address;  // without a network id: on the ingress network
  std::uint64_t index = 0;       // of the record that freed it
  std::int64_t at_ns = 0;
};

// The addresses that the object currently holds.
AddressBook::Addresses addresses_of(const Task& task);
AddressBook::Addresses addresses_of(const Service& service);
AddressBook::Addresses addresses_on(const google::protobuf::RepeatedPtrField<TaskNetwork>& networks);

class FreedAddresses {
 public:
  void restart(const View& from);
  void follow(const Change& change, std::uint64_t index, std::int64_t at_ns);          // in the order of the log
  std::vector<FreedAddress> lately() const { return {freed_.begin(), freed_.end()}; }  // in the order of the log

 private:
  void note_ended(std::vector<TaskPtr> tasks);
  void begin(std::uint64_t index, std::int64_t at_ns);
  void follow_task(const Task& task, bool removed);
  void follow_service(const ServicePtr& service, bool removed);
  void follow_node(const NodePtr& node, bool removed);
  void free(const AddressBook::Addresses& before, const AddressBook::Addresses& now);

  IdMap<ServicePtr> services_;
  IdMap<NodePtr> nodes_;
  std::deque<FreedAddress> freed_;
  std::uint64_t index_ = 0;
  std::int64_t at_ns_ = 0;
};

}  // namespace skein::plan
