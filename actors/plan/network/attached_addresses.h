// Assigns addresses from the address book to network attachments. A standalone container (docker run --network) holds
// its addresses under the ids of its node and of the container together: the node chooses the container's id, and could
// otherwise name a task's or another node's container. Pure, except for changes of the book.
#pragma once
#include <string>
#include <vector>

#include "actors/plan/network/address_book.h"
#include "actors/plan/network/network_updates.h"

namespace skein::plan {

// The ids of those networks on which the book assigns addresses.
std::vector<std::string> overlays_of(const AddressBook& book, const std::vector<TaskNetwork>& attached);

// Returns `attached`, in its order, with the book's addresses added.
std::vector<TaskNetwork> with_addresses(std::vector<TaskNetwork> attached, const AddressBook::Addresses& addresses);

std::string attached_holder(const std::string& node_id, const std::string& container_id);

// Assigns the container its addresses. It keeps those that it has, so a repeated call changes nothing.
Result<std::vector<TaskNetwork>> attach(AddressBook& book, const NetworkUpdates& news, const std::string& node_id,
                                        const AttachedContainer& wanted);

// One entry for each network of `wanted`, in its order, even if it names a network twice, by id and by name.
// REQUIRES: attach() has just returned `given` for it.
std::vector<TaskNetwork> in_order_of(const AttachedContainer& wanted, const NetworkUpdates& news,
                                     const std::vector<TaskNetwork>& given);

// True: some node may still know an address that it asks for as another's. It must ask again when addresses get free.
bool must_wait(const AddressBook& book, const NetworkUpdates& news, const AttachedContainer& wanted);

}  // namespace skein::plan
