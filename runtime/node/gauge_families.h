// Metrics with labels, in the text format of Prometheus: gauges, and counters if the name ends with "_total". Pure.
#pragma once
#include <fmt/format.h>

#include <map>
#include <string>
#include <string_view>

namespace skein {

// Prometheus wants all lines of one metric together.
class GaugeFamilies {
 public:
  template <class Number>
  void add(std::string_view name, std::string_view help, const std::string& labels, Number value) {
    auto family = lines_.find(name);
    if (family == lines_.end()) {
      const char* type = name.ends_with("_total") ? "counter" : "gauge";
      family = lines_.emplace(name, fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name, help, type)).first;
    }
    std::string& lines = family->second.append(name);
    if (!labels.empty()) lines.append("{").append(labels).append("}");
    lines += fmt::format(" {}\n", value);
  }
  std::string text() const {
    std::string all;
    for (const auto& family : lines_) all += family.second;
    return all;
  }

 private:
  std::map<std::string, std::string, std::less<>> lines_;
};

inline std::string metric_label(std::string_view key, std::string_view value) {
  std::string text = std::string{key} + "=\"";
  for (const char c : value) {
    if (c == '\\' || c == '"' || c == '\n') text += '\\';
    text += c == '\n' ? 'n' : c;
  }
  return text + '"';
}

}  // namespace skein
