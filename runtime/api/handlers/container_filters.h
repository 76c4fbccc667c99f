// ContainerFilters: the filters of `docker ps --filter`.
//
// Names of containers, images and networks are looked up once, by parse(). Errors: Docker's texts, for example "invalid
// filter 'status=gone'". Source: moby daemon/list.go. Threads: one.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "runtime/api/api_context.h"
#include "runtime/api/json/containers/container_json.h"
#include "runtime/query/filters.h"

namespace skein {

class ContainerFilters {
 public:
  static Result<ContainerFilters> parse(const ApiContext& context, const std::string& json, NetworkNames networks);

  // True: a filter can match containers that are not running.
  bool wants_ended() const { return filters_.has("status") || filters_.has("exited"); }
  bool wants(const ContainerRecord& container) const;

 private:
  struct PortRange {
    std::uint32_t first = 0, last = 0;
    std::string protocol;
  };

  ContainerFilters(Filters filters, NetworkNames networks)
      : filters_{std::move(filters)}, networks_{std::move(networks)} {}
  Result<void> check_words() const;
  Result<void> look_up(const ApiContext& context);
  Result<void> read_ports(const char* key, std::vector<PortRange>& into) const;

  bool is_in_state(const ContainerRecord& container) const;
  bool is_of_image(const ContainerRecord& container) const;
  bool is_on_network(const ContainerRecord& container) const;
  bool has_volume(const ContainerRecord& container) const;
  bool has_port(const ContainerRecord& container) const;

  Filters filters_;
  NetworkNames networks_;
  bool tasks_ = false;                      // value of `is-task`, if given
  WallTime before_{INT64_MAX}, since_{-1};  // limits for the time of creation, both exclusive
  std::set<std::string> images_;            // ids
  std::vector<PortRange> published_, exposed_;
};

}  // namespace skein
