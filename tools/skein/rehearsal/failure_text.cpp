#include "tools/skein/rehearsal/failure_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tools/skein/format/text_format.h"

namespace skein::cli {
namespace {

constexpr std::size_t kNamesListedMax = 10;  // JSON has all

struct OutageWords {
  const char* key;  // in JSON
  const char* text;
};
// In the order of outage::Kind.
constexpr std::array<OutageWords, 5> kFindingWords{{{"majority", "majority lost"},
                                                    {"data", "only copy"},
                                                    {"no-node", "no node"},
                                                    {"image", "no image"},
                                                    {"interruption", "interrupted"}}};
// In the order of outage::Unchecked.
constexpr std::array<OutageWords, 5> kUncheckedWords{
    {{"memory", "whether tasks without a memory reservation fit"},
     {"local-data", "data in bind mounts, and in volumes that several tasks use"},
     {"registry", "whether the registry still serves the image"},
     {"images", "which nodes have the image"},
     {"jobs", "jobs that are running"}}};

const OutageWords& outage_words(outage::Kind kind) { return kFindingWords.at(static_cast<std::size_t>(kind)); }
const OutageWords& outage_words(outage::Unchecked topic) { return kUncheckedWords.at(static_cast<std::size_t>(topic)); }

std::string names_listed(std::vector<std::string> names) {
  std::ranges::sort(names, natural_less);
  const std::size_t more = names.size() - std::min(names.size(), kNamesListedMax);
  names.resize(names.size() - more);
  return fmt::format("{}{}", fmt::join(names, ", "), more == 0 ? "" : fmt::format(" and {} more", more));
}

std::vector<std::string> hosts_down(const View& view) {
  std::vector<std::string> names;
  for (const NodePtr& node : view.nodes())
    if (node->status().state() != NodeStatus::READY) names.push_back(node->description().hostname());
  return names;
}

Printable failure_text(const outage::Report& report) {
  const bool is_one = report.hostnames.size() == 1;
  Printable out = printable("If {} {}:\n", names_listed(report.hostnames), is_one ? "fails" : "fail");
  for (const outage::Finding& finding : report.findings)
    out += printable("  {:<15}{}{}\n", outage_words(finding.kind).text,
                     finding.service.empty() ? std::string{} : finding.service + ": ", finding.text);
  if (report.moved == 1) out += "  1 task starts on another node.\n";
  if (report.moved > 1) out += printable("  {} tasks start on other nodes.\n", report.moved);
  if (report.moved == 0 && report.findings.empty()) out += "  No task has to move.\n";
  return out + "\n";
}

Printable unchecked_text(const std::vector<outage::Report>& reports) {
  std::map<outage::Unchecked, std::set<std::string>> all;
  for (const outage::Report& report : reports)
    for (const auto& [topic, services] : report.unchecked) all[topic].insert(services.begin(), services.end());
  Printable out = "Not checked:\n";
  for (const auto& [topic, services] : all)
    out += printable("  {}: {}\n", outage_words(topic).text, names_listed({services.begin(), services.end()}));
  return out + "  whether programs start on other nodes, and containers of docker run\n\n";
}

Json failure_json(const outage::Report& report) {
  Json nodes = Json::array(), findings = Json::array(), unchecked = Json::object();
  for (const std::string& id : report.failed)
    nodes.push_back(Json{{"ID", id}, {"Hostname", report.hostnames.at(nodes.size())}});
  for (const outage::Finding& finding : report.findings)
    findings.push_back(Json{{"Kind", outage_words(finding.kind).key},
                            {"StaysDown", finding.stays_down},
                            {"Service", finding.service},
                            {"Object", finding.object},
                            {"Tasks", finding.tasks},
                            {"Text", finding.text}});
  for (const auto& [topic, services] : report.unchecked) unchecked[outage_words(topic).key] = services;
  return Json{{"Nodes", std::move(nodes)},
              {"StaysDown", report.stays_down()},
              {"Findings", std::move(findings)},
              {"TasksMoved", report.moved},
              {"NotChecked", std::move(unchecked)}};
}

}  // namespace

void sort_worst_first(std::vector<outage::Report>& reports) {
  const auto rank = [](const outage::Report& report) {
    const auto worst =
        report.findings.empty() ? kFindingWords.size() : static_cast<std::size_t>(report.findings[0].kind);
    return std::pair{!report.stays_down(), worst};
  };
  std::ranges::stable_sort(reports, [&](const outage::Report& a, const outage::Report& b) {
    if (rank(a) != rank(b)) return rank(a) < rank(b);
    return std::ranges::lexicographical_compare(a.hostnames, b.hostnames, natural_less);
  });
}

Printable failures_text(const View& view, const std::vector<outage::Report>& reports) {
  Printable out;
  if (const std::vector<std::string> down = hosts_down(view); !down.empty())
    out += printable("Already down: {}\n\n", names_listed(down));
  std::size_t harmless = 0;
  for (const outage::Report& report : reports) {
    if (reports.size() > 1 && report.findings.empty())
      ++harmless;
    else
      out += failure_text(report);
  }
  if (harmless > 0)
    out += printable("In {} of {} failures, every service keeps running.\n\n", harmless, reports.size());
  out += unchecked_text(reports);
  out += printable("Rehearsed on a copy as of index {}: ", view.index().value());
  const auto bad = std::ranges::count_if(reports, &outage::Report::stays_down);
  if (bad == 0) return out + "nothing would stay down.\n";
  if (reports.size() == 1) return out + "something would stay down.\n";
  return out + printable("something would stay down in {} of {} failures.\n", bad, reports.size());
}

Json failures_json(const View& view, const std::vector<outage::Report>& reports) {
  Json failures = Json::array();
  for (const outage::Report& report : reports) failures.push_back(failure_json(report));
  return Json{{"Index", view.index().value()},
              {"StaysDown", std::ranges::any_of(reports, &outage::Report::stays_down)},
              {"AlreadyDown", hosts_down(view)},
              {"Failures", std::move(failures)}};
}

}  // namespace skein::cli
