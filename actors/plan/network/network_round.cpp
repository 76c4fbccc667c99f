// NetworkUpdates::take(): one round of messages to the nodes.
#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "actors/plan/network/network_updates.h"
#include "actors/plan/network/round_bytes.h"
#include "events/base/hash_index.h"
#include "events/base/prefetch.h"
#include "events/views/encoded_field.h"

namespace skein::plan {

// A piece is an encoded NetworkChanges with one entry. Each is made at most once in a round, and so is the list of each
// network. A node then costs a comparison for each piece that it gets, and no copy of its bytes.
class NetworkUpdates::Round {
 public:
  Round(const NetworkUpdates& updates, std::size_t part_bytes) : updates_{updates}, part_bytes_{part_bytes} {}

  std::vector<NetworkTelling> run() {
    std::vector<NetworkTelling> out;
    std::map<NodeRanges::Parts, std::size_t> places;  // in `out`
    for (const KnownNode* node : find_listeners()) {
      NodeRanges::Parts parts = parts_for(*node);
      if (parts.empty()) continue;
      const auto [place, is_new] = places.try_emplace(std::move(parts), out.size());
      if (is_new) out.push_back({{}, node->interest.knows_nothing, bytes_.share(place->first)});
      out[place->second].node_ids.emplace_back(*node->id);
    }
    return out;
  }

 private:
  static constexpr std::uint64_t kHashFactor = 0x9E3779B97F4A7C15;  // spreads consecutive numbers
  using Piece = BlockRange;                                         // of bytes_; with size 0: none
  using Pieces = std::vector<Piece>;

  // A network, a service or a task.
  struct Item {
    std::string_view id;
    int gone_field = 0;                          // of NetworkChanges
    std::span<const std::string> networks = {};  // a node on one of them gets `there`; empty: it is gone for all
    Piece there = {};
    Piece gone = {};         // made on first use
    std::size_t reader = 0;  // the last value of reader_ that got it
  };
  struct Entry {
    Item* item = nullptr;
    bool is_on_network = false;  // the one of this list
  };
  struct List {
    bool keys = false;
    std::vector<Entry> entries;
    Piece digest = {};  // of the network's tasks
  };
  using Items = std::unordered_map<std::string_view, Item>;  // for look-up only
  using Lists = std::unordered_map<std::string_view, List>;  // by network; for look-up only

  // The nodes that may have news, in the order of their ids. Fills news_of_.
  std::vector<const KnownNode*> find_listeners() {
    for (const IdKey& id : updates_.restless_nodes_) news_of_.try_emplace(&updates_.nodes_.at(id));
    const auto hears_news = [](const KnownNode* node) { return node->hears() && !node->interest.knows_nothing; };
    for (const IdKey& id : updates_.restless_networks_) {
      const std::vector<const KnownNode*>& members = updates_.networks_.at(id).nodes;
      if (std::ranges::none_of(members, hears_news)) continue;
      const List& list = news(id);
      for (const KnownNode* node : members) news_of_[node].push_back(&list);
    }
    if (!updates_.new_nodes_.empty() || updates_.has_new_trust_ ||
        updates_.restless_networks_.contains(updates_.ingress_id_))
      for (const auto& [id, node] : updates_.nodes_) news_of_.try_emplace(&node);
    std::vector<const KnownNode*> nodes;
    for (const auto& [node, lists] : news_of_)
      if (node->hears()) nodes.push_back(node);
    std::ranges::sort(nodes, [](const KnownNode* a, const KnownNode* b) { return IdOrder{}(*a->id, *b->id); });
    return nodes;
  }

  // A node gets all of a network that it has joined or left. Of the latter, what is also on its other networks stays.
  NodeRanges::Parts parts_for(const KnownNode& node) {
    const Interest& interest = node.interest;
    ++reader_;
    NodeRanges ranges{part_bytes_};
    bool keys = false;
    const auto add = [&](const List& list, bool is_on) {
      keys = keys || (list.keys && is_on);
      for (const Entry& entry : list.entries)
        if (std::exchange(entry.item->reader, reader_) != reader_)
          ranges.add(is_on && entry.is_on_network ? entry.item->there : piece_of(entry, interest));
      if (is_on && list.digest.size > 0) ranges.add(list.digest);
    };
    if (interest.knows_nothing) {
      NetworkChanges head;  // one piece, because it must be in the first part
      head.set_data_path_port(updates_.data_path_port_);
      std::vector<const List*> lists{&lacking(updates_.ingress_id_, interest, head)};
      for (const auto& [id, tasks] : interest.on) lists.push_back(&lacking(*id, interest, head));
      ranges.add(head_piece(head));
      for (const Piece piece : all_nodes()) ranges.add(piece);
      for (const List* list : lists) add(*list, true);
    } else {
      for (const Piece piece : changed_nodes()) ranges.add(piece);
      add(news(updates_.ingress_id_), true);
      for (const List* list : news_of_[&node]) add(*list, true);
      for (const std::string& id : interest.turned) {
        add(news(id), concerns(interest, id));
        add(whole(id), concerns(interest, id));
      }
    }
    if (keys) ranges.add(all_keys());
    return ranges.take();
  }

  // What a node with a new session needs of a network. If it has the tasks, `head` gets their digest.
  const List& lacking(const std::string& network_id, const Interest& interest, NetworkChanges& head) {
    const auto held = interest.held.find(network_id);
    const auto known = updates_.networks_.find(network_id);
    if (held == interest.held.end() || known == updates_.networks_.end() || !known->second.network ||
        held->second != known->second.digest)
      return whole(network_id);
    set_digest(*head.add_kept(), known->second);
    const auto [list, is_new] = without_tasks_.try_emplace(known->first);
    if (is_new) list->second = {updates_.is_encrypted(network_id), entries(known->first, true, known->second.services)};
    return list->second;
  }

  static void set_digest(TaskDigest& digest, const KnownNetwork& known) {
    digest.set_network_id(known.network->id());
    digest.set_digest(known.digest);
  }

  bool concerns(const Interest& interest, const std::string& network_id) const {
    return network_id == updates_.ingress_id_ || interest.on.contains(network_id);
  }

  // REQUIRES: the node, or the item, is not on the network of the entry's list.
  Piece piece_of(const Entry& entry, const Interest& interest) {
    Item& item = *entry.item;
    const bool is_on_others = item.networks.size() > (entry.is_on_network ? 1U : 0U);
    if (is_on_others &&
        std::ranges::any_of(item.networks, [&](const std::string& id) { return concerns(interest, id); }))
      return item.there;
    return gone_piece(item);
  }

  Piece gone_piece(Item& item) {
    if (item.gone.size > 0) return item.gone;
    std::string encoded;
    append_field(item.gone_field, item.id, encoded);
    return item.gone = bytes_.add(encoded);
  }

  // ---- made once in a round ----------------------------------------------------------------------------------------

  template <class Fill>
  Piece encode(const Fill& fill) {
    NetworkChanges one;
    fill(one);
    return bytes_.add(one.SerializeAsString());
  }

  Piece head_piece(const NetworkChanges& head) {
    const auto [known, is_new] = heads_.try_emplace(head.SerializeAsString());
    if (is_new) known->second = bytes_.add(known->first);
    return known->second;
  }

  // One piece, because a message with keys has all of them.
  Piece all_keys() {
    if (!keys_)
      keys_ = encode([&](NetworkChanges& one) {
        *one.mutable_keys() = {updates_.keys_.begin(), updates_.keys_.end()};
      });
    return *keys_;
  }

  Piece digest_of(const KnownNetwork& known) {
    return known.network ? encode([&](NetworkChanges& one) { set_digest(*one.add_digests(), known); }) : Piece{};
  }

  const Pieces& all_nodes() {
    if (!all_nodes_.empty()) return all_nodes_;
    if (!updates_.trust_.empty()) all_nodes_.push_back(bytes_.add(updates_.trust_));
    for (const auto& [id, node] : updates_.nodes_) all_nodes_.push_back(bytes_.add(node.encoded));
    return all_nodes_;
  }

  const Pieces& changed_nodes() {
    if (!changed_nodes_.empty()) return changed_nodes_;
    if (updates_.has_new_trust_) changed_nodes_.push_back(bytes_.add(updates_.trust_));
    for (const std::string& id : updates_.new_nodes_) {
      const auto node = updates_.nodes_.find(id);
      changed_nodes_.push_back(node != updates_.nodes_.end()
                                   ? bytes_.add(node->second.encoded)
                                   : encode([&](NetworkChanges& one) { one.add_nodes_gone(id); }));
    }
    return changed_nodes_;
  }

  const List& news(const std::string& network_id) {
    const auto [list, is_new] = news_.try_emplace(network_id);
    const auto known = is_new ? updates_.networks_.find(network_id) : updates_.networks_.end();
    if (known == updates_.networks_.end()) return list->second;
    const Names& names = known->second.news;
    std::vector<Entry> all = entries(known->first, names.network, names.services);
    for (const std::string& id : names.tasks) updates_.tasks_.prefetch(id);
    for (const std::string& id : names.tasks) all.push_back(entry_of(task_item(id), network_id));
    list->second = {names.keys, std::move(all), names.tasks.empty() ? Piece{} : digest_of(known->second)};
    bytes_.end_block();
    return list->second;
  }

  const List& whole(const std::string& network_id) {
    const auto [list, is_new] = wholes_.try_emplace(network_id);
    const auto known = is_new ? updates_.networks_.find(network_id) : updates_.networks_.end();
    if (known == updates_.networks_.end()) return list->second;
    std::vector<Entry> all = entries(known->first, true, known->second.services);
    all.reserve(all.size() + known->second.tasks.size());
    for (const auto& [number, task] : known->second.tasks) {
      prefetch_line(&task->first);
      prefetch_line(static_cast<const void*>(&task->second.node));
    }
    for (const auto& [number, task] : known->second.tasks) prefetch_line(&task->second.node->inline_id);
    for (const auto& [number, task] : known->second.tasks) all.push_back({&task_item(*task), !task->second.node->down});
    list->second = {updates_.is_encrypted(network_id), std::move(all), digest_of(known->second)};
    bytes_.end_block();
    return list->second;
  }

  // What is gone for all is encoded here, so that it is adjacent to the other pieces of its list.
  Entry entry_of(Item& item, const std::string& network_id) {
    if (item.networks.empty()) gone_piece(item);
    return {&item, std::ranges::find(item.networks, network_id) != item.networks.end()};
  }

  std::vector<Entry> entries(const std::string& network_id, bool with_network, const IdSet& services) {
    bytes_.end_block();  // a list begins
    std::vector<Entry> out;
    if (with_network) out.push_back(entry_of(network_item(network_id), network_id));
    for (const std::string& id : services) out.push_back(entry_of(service_item(id), network_id));
    return out;
  }

  Item& network_item(const std::string& id) {
    const auto [at, is_new] = networks_.try_emplace(id, Item{id, NetworkChanges::kNetworksGoneFieldNumber});
    const NetworkPtr& network = updates_.networks_.at(id).network;
    if (!is_new || !network) return at->second;
    at->second.networks = {&id, 1};
    at->second.there = encode([&](NetworkChanges& one) { *one.add_networks() = *network; });
    return at->second;
  }

  Item& service_item(const std::string& id) {
    const auto [at, is_new] = services_.try_emplace(id, Item{id, NetworkChanges::kServicesGoneFieldNumber});
    const auto service = is_new ? updates_.services_.find(id) : updates_.services_.end();
    if (service == updates_.services_.end()) return at->second;
    at->second.networks = service->second.networks;
    at->second.there = bytes_.add(service->second.encoded);
    return at->second;
  }

  Item& task_item(const std::string& id) {
    if (const auto task = updates_.tasks_.find(id); task != updates_.tasks_.end()) return task_item(*task);
    return gone_tasks_.try_emplace(id, Item{id, NetworkChanges::kTasksGoneFieldNumber}).first->second;
  }

  Item& task_item(const TaskEntry& entry) {
    const auto& [id, task] = entry;
    const std::string_view own_id = id;
    const auto hash = static_cast<std::uint32_t>(task.number * kHashFactor >> 32);
    const auto is_of_entry = [own_id](const Item* item) { return item->id.data() == own_id.data(); };
    if (Item* const* known = task_index_.find(hash, is_of_entry)) return **known;
    Item& item = tasks_.emplace_back(Item{own_id, NetworkChanges::kTasksGoneFieldNumber});
    task_index_.insert(&item, hash);
    if (task.node->down) return item;
    item.networks = task.common->networks;
    item.there = bytes_.add(task.encoded(id));
    return item;
  }

  const NetworkUpdates& updates_;  // keys and spans below point into it
  const std::size_t part_bytes_;
  RoundBytes bytes_;
  Items networks_, services_, gone_tasks_;
  std::deque<Item> tasks_;
  HashIndex<Item*> task_index_;  // by KnownTask::number
  Lists news_, wholes_, without_tasks_;
  std::map<std::string, Piece> heads_;
  // By node: the news of its overlays. find_listeners() sorts the keys.
  std::unordered_map<const KnownNode*, std::vector<const List*>> news_of_;  // for look-up only
  Pieces all_nodes_, changed_nodes_;
  std::optional<Piece> keys_;
  std::size_t reader_ = 0;  // counts the nodes
};

std::vector<NetworkTelling> NetworkUpdates::take(std::size_t part_bytes) {
  if (!holds_joins_ || !new_nodes_.empty() || restless_networks_.contains(ingress_id_))
    new_nodes_.merge(std::exchange(joined_nodes_, {}));
  std::vector<NetworkTelling> out = Round{*this, part_bytes}.run();
  for (const std::string& id : std::exchange(restless_nodes_, {})) {
    KnownNode& node = nodes_.at(id);
    if (!node.hears()) continue;
    node.interest.knows_nothing = false;
    node.interest.held.clear();
    node.interest.turned.clear();
  }
  new_nodes_.clear();
  has_new_trust_ = false;
  for (const std::string& id : std::exchange(restless_networks_, {})) {
    KnownNetwork& network = networks_.at(id);
    network.news = {};
    if (!network.network && network.tasks.empty()) networks_.erase(id);
  }
  return out;
}

}  // namespace skein::plan
