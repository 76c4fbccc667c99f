// MigrationStep: one object of another engine, and what happens to it here.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "runtime/api/json/json_out.h"

namespace skein::cli {

// In the order in which they are taken over: each kind needs only those before it.
enum class ObjectKind : unsigned char { image, volume, network, node, config, secret, container, service };

struct ObjectName {
  ObjectKind kind;
  std::string name;
};

struct MigrationStep {
  enum class State : unsigned char {
    wanted,      // to be taken over
    done,        // taken over
    there,       // existed here already
    left_out,    // intentionally; the note says why
    impossible,  // the note says why
  };

  ObjectKind kind;
  std::string name{};
  State state = State::wanted;
  std::string note{};        // for the user
  std::int64_t bytes = -1;   // size of its content; -1: unknown, or it has none
  Json body{};               // the request that creates it here, in the format of the engine API; null: it exists
  std::string content{};     // of a secret that is made of labels
  std::string lacks_data{};  // why it is impossible if it is chosen
  std::vector<ObjectName> needs{};
  std::vector<std::string> other_names{};  // other names that may refer to it: tags, ids
  std::vector<std::string> newer_here{};   // for an image: those of its tags that name a newer one on this node
  bool lacks_manager = false;              // impossible only because this node is none
  bool of_cluster = false;                 // it belongs to the swarm; otherwise to the node
  bool if_needed = false;                  // taken over only if another object needs it
  bool starts = false;                     // for a container: start it, too
};

}  // namespace skein::cli
