// ServiceCommands: creates, updates and rolls back services.
//
// Checks and chooses here what involves other objects: references, ports and virtual IPs. The service's actor decides
// the rest. Updates of one service run one after the other, because the addresses that an update got are returned if it
// fails. Part of the leadership actor; used on its thread only.
#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/leader/admission.h"
#include "actors/leader/command_parts.h"
#include "actors/leader/object_creator.h"

namespace skein {

class ServiceCommands {
 public:
  ServiceCommands(const CommandParts& parts, Admission& admission, ObjectCreator& creator)
      : parts_{parts}, admission_{admission}, creator_{creator} {}

  void create(const Submit& submit);
  void update(const Submit& submit);
  void roll_back(const RollBack& request);
  void remove(const Submit& submit);
  // Updates the service if one of its secrets or configs is due (events/domain/file_versions.h).
  void refresh(const std::string& service_id, const Reply& reply);

  void endpoint_chosen(const EndpointChosen& chosen);
  void ended(const Outcome& outcome);  // of any command
  // True: the networks actor may still send an update to the actor of this service.
  bool is_updating(const std::string& service_id) const { return turns_.contains(service_id); }

 private:
  struct NextSpec;
  struct NewService {
    Submit submit;
    std::string id;
  };
  using EndpointUser = std::function<void(const Result<Endpoint>&)>;

  void in_turn(const std::string& service_id, const std::string& command, std::function<void()> act);
  void with_contents(const ServiceSpec& spec, const std::string& command, const Reply& reply,
                     std::function<void()> act);
  Reply ending(const std::string& command, Reply inner) const;
  void begin_creation(Submit submit);
  void begin_update(Submit submit);
  void begin_roll_back(const RollBack& request, const std::string& command, const Reply& reply);
  void begin_refresh(const std::string& service_id, const Reply& reply);
  std::vector<Event> released(const std::string& service_id, const ServiceSpec& next) const;
  void set_spec(const NextSpec& next);
  void add_virtual_ips(const std::string& service_id, const std::shared_ptr<const ServiceSpec>& spec,
                       const Endpoint& endpoint, const EndpointUser& user);
  void propose(const NewService& service, const Endpoint& endpoint);

  const CommandParts& parts_;
  Admission& admission_;
  ObjectCreator& creator_;
  std::map<std::string, NewService> new_services_;                  // waiting for virtual IPs, by command
  std::map<std::string, std::string> service_of_;                   // service id by command in progress
  std::map<std::string, std::deque<std::function<void()>>> turns_;  // by service: updates that wait for the current one
};

}  // namespace skein
