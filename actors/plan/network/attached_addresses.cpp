#include "actors/plan/network/attached_addresses.h"

#include <algorithm>

namespace skein::plan {
namespace {

// Reserves the addresses that the user chose. They are then returned like others, so the log needs no list of them.
Result<void> choose(AddressBook& book, const std::string& holder, std::vector<TaskNetwork>& networks) {
  for (TaskNetwork& network : networks) {
    if (!book.knows(network.network_id())) network.clear_chosen();  // the node does that
    for (const std::string& address : network.chosen())
      if (Result<void> had = book.choose(holder, network.network_id(), address); !had) return had;
    network.clear_chosen();
  }
  return {};
}

std::string without_prefix_length(const std::string& cidr) { return cidr.substr(0, cidr.find('/')); }

// A container has addresses that the book does not know if its node has joined again, or a backup was restored. It
// keeps those that are free.
void keep_reported(AddressBook& book, const std::string& holder, const AttachedContainer& wanted) {
  for (const TaskNetwork& network : wanted.networks())
    for (const std::string& cidr : network.addresses())
      if (network.chosen().empty() && book.knows(network.network_id()))
        (void)book.choose(holder, network.network_id(), without_prefix_length(cidr));
}

}  // namespace

std::vector<std::string> overlays_of(const AddressBook& book, const std::vector<TaskNetwork>& attached) {
  std::vector<std::string> ids;
  for (const TaskNetwork& network : attached)
    if (book.knows(network.network_id())) ids.push_back(network.network_id());
  return ids;
}

std::vector<TaskNetwork> with_addresses(std::vector<TaskNetwork> attached, const AddressBook::Addresses& addresses) {
  for (TaskNetwork& network : attached)
    for (const auto& address : addresses)
      if (address.network_id == network.network_id()) network.add_addresses(address.cidr);
  return attached;
}

std::string attached_holder(const std::string& node_id, const std::string& container_id) {
  return node_id + "/" + container_id;
}

Result<std::vector<TaskNetwork>> attach(AddressBook& book, const NetworkUpdates& news, const std::string& node_id,
                                        const AttachedContainer& wanted) {
  if (news.is_held_elsewhere(node_id, wanted.id()))
    return Refusal{
        Errc::forbidden,
        "container " + wanted.id() +
            " does not belong to this node; if the node has joined again, remove its former entry with docker node rm"};
  Result<std::vector<TaskNetwork>> named = news.attachable(wanted.networks());
  if (!named) return named;
  const std::string holder = attached_holder(node_id, wanted.id());
  if (const Result<void> chosen = choose(book, holder, *named); !chosen) {
    book.put_back(holder);
    return chosen.refusal();
  }
  keep_reported(book, holder, wanted);
  const Result<AddressBook::Addresses> given = book.give(holder, overlays_of(book, *named), true);
  if (!given) {
    book.put_back(holder);
    return given.refusal();
  }
  return with_addresses(std::move(*named), *given);
}

std::vector<TaskNetwork> in_order_of(const AttachedContainer& wanted, const NetworkUpdates& news,
                                     const std::vector<TaskNetwork>& given) {
  std::vector<TaskNetwork> out;
  for (const TaskNetwork& asked : wanted.networks())
    out.push_back(*std::ranges::find(given, news.find_network(asked.network_id())->id(), &TaskNetwork::network_id));
  return out;
}

bool must_wait(const AddressBook& book, const NetworkUpdates& news, const AttachedContainer& wanted) {
  for (const TaskNetwork& network : wanted.networks())
    for (const std::string& cidr : network.addresses())
      if (book.is_quarantined(network.network_id(), without_prefix_length(cidr))) return true;
  const Result<std::vector<TaskNetwork>> named = news.attachable(wanted.networks());
  return named && std::any_of(named->begin(), named->end(), [&](const TaskNetwork& network) {
           return std::any_of(network.chosen().begin(), network.chosen().end(), [&](const std::string& address) {
             return book.is_quarantined(network.network_id(), address);
           });
         });
}

}  // namespace skein::plan
