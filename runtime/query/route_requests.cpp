#include "runtime/query/route_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "runtime/query/usage_answers.h"

namespace skein {
namespace {

constexpr int kRequestPagesMax = 1000;  // of one node; a page reads 64 MiB
constexpr std::size_t kRequestFilterBytesMax = 8192;

std::string second_text(std::int64_t at_ns) { return rfc3339(WallTime{at_ns}).substr(0, 19) + "Z"; }

// What one node has found so far.
struct NodeRequests {
  UsageQuestion question;
  std::uint64_t lost = 0;  // in gaps
  std::int64_t lost_until_ns = 0;
  bool has_uncounted_gap = false;
};

class ClusterRequestSearch {
 public:
  explicit ClusterRequestSearch(std::uint32_t tail) : tail_{tail} {}

  // True: the node is to be asked for its next page.
  bool take(NodeRequests& node, Result<NodeUsage> page, bool may_go_on) {
    const std::string& name = node.question.node->description().hostname();
    if (page && !page->has_found()) page = invalid("its release stores no requests");
    if (!page) {
      answer_.add_silent(fmt::format("the requests of {} were not searched: {}", name, page.refusal().text));
      return false;
    }
    FoundRequests& found = *page->mutable_found();
    RequestSearch& search = *node.question.request.mutable_search();
    if (search.before() == 0) (*answer_.mutable_ends())[node.question.node->id()] = found.end();
    for (LoggedRequest& request : *found.mutable_requests()) {
      if (search.limit() == 0) break;
      search.set_limit(search.limit() - 1);
      request.set_hostname(name);
      requests_.push_back(std::move(request));
    }
    for (const RequestGap& gap : found.gaps()) {
      node.lost += gap.count();
      node.has_uncounted_gap |= gap.count() == 0;
      node.lost_until_ns = std::max(node.lost_until_ns, gap.until_ns());
    }
    search.set_before(found.next());
    if (found.next() != 0 && search.limit() > 0 && may_go_on) return true;
    if (found.next() != 0) answer_.set_has_more(true);
    add_gaps(node, found);
    return false;
  }

  // Of requests of one millisecond on one node, the one that was found first is the newer.
  void keep_newest() {
    std::ranges::stable_sort(requests_, std::greater{}, &LoggedRequest::at_ns);
    if (requests_.size() <= tail_) return;
    requests_.resize(tail_);
    answer_.set_has_more(true);
  }

  RequestAnswer finish() {
    std::ranges::reverse(requests_);
    for (LoggedRequest& request : requests_) *answer_.add_requests() = std::move(request);
    return std::move(answer_);
  }

 private:
  void add_gaps(const NodeRequests& node, const FoundRequests& last) {
    const std::string& name = node.question.node->description().hostname();
    if (last.stores_nothing()) answer_.add_gaps(name + " stores no requests, by its --requests-keep-size or -age");
    if (node.lost_until_ns != 0)
      answer_.add_gaps(fmt::format(
          "{} could not store {} requests before {}: it was overloaded, its daemon stopped, or its disk full", name,
          node.has_uncounted_gap ? "some" : std::to_string(node.lost), second_text(node.lost_until_ns + kSecondNs)));
    if (last.dropped_until_ns() != 0)
      answer_.add_gaps(fmt::format("{} has dropped its requests from before {}, by its --requests-keep-size or -age",
                                   name, second_text(last.dropped_until_ns() + kSecondNs)));
  }

  const std::size_t tail_;
  std::vector<LoggedRequest> requests_;  // newest first
  RequestAnswer answer_;
};

}  // namespace

Result<RequestAnswer> search_route_requests(Gateway& gateway, const RequestQuestion& question,
                                            const std::vector<std::string>& service_ids) {
  if (question.tail() > kRequestsTailMax)
    return invalid(fmt::format("a search shows at most {} requests; go further back with --until", kRequestsTailMax));
  if (question.filter().ByteSizeLong() > kRequestFilterBytesMax)
    return invalid(fmt::format("the filters of a search have at most {} bytes", kRequestFilterBytesMax));
  UsageRequest request;
  RequestSearch& search = *request.mutable_search();
  *search.mutable_filter() = question.filter();
  search.mutable_service_ids()->Add(service_ids.begin(), service_ids.end());
  search.set_limit(question.tail());
  std::vector<NodeRequests> open;
  gateway.read([&](const View& view) {
    for (const NodePtr& node : view.nodes()) {
      const auto after = question.after().find(node->id());
      search.set_after(after == question.after().end() ? 0 : after->second);
      open.push_back({{node, request}});
    }
  });
  ClusterRequestSearch all{question.tail()};
  for (int page = 1; !open.empty(); ++page) {
    std::vector<UsageQuestion> questions;
    questions.reserve(open.size());
    for (const NodeRequests& node : open) questions.push_back(node.question);
    std::vector<Result<NodeUsage>> pages = ask_nodes_for_usage(gateway, questions);
    std::vector<NodeRequests> further;
    for (std::size_t at = 0; at < open.size(); ++at)
      if (all.take(open[at], std::move(pages[at]), page < kRequestPagesMax)) further.push_back(std::move(open[at]));
    open = std::move(further);
    all.keep_newest();
  }
  return all.finish();
}

}  // namespace skein
