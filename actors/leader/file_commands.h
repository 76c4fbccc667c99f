// FileCommands: updates, restores, removes and purges secrets and configs, and follows up on their versions.
//
// Reads here what involves payloads, services and settings. The file's actor decides the rest. Design:
// docs/dev/design/secret-versions.md. Part of the leadership actor; used on its thread only.
#pragma once
#include <functional>
#include <string>

#include "actors/leader/admission.h"
#include "actors/leader/command_parts.h"
#include "actors/leader/content_destroyer.h"
#include "actors/leader/content_refresher.h"
#include "actors/leader/object_creator.h"
#include "actors/leader/service_commands.h"

namespace skein {

class FileCommands {
 public:
  FileCommands(const CommandParts& parts, Admission& admission, ObjectCreator& creator, ServiceCommands& services)
      : parts_{parts},
        admission_{admission},
        creator_{creator},
        refresher_{parts, admission, services},
        destroyer_{parts, admission} {}

  void relabel(const Submit& submit);
  void restore(const Submit& submit);
  void remove(const Submit& submit);
  void purge(const Submit& submit) { destroyer_.purge(submit); }
  void follow(const FoldedRecord& record);  // after the admission has followed it

 private:
  using Decide = std::function<Result<Decision>(const File&, const DecideContext&)>;

  void through_gate(const Submit& submit, ContentGate::Use use, void (FileCommands::*act)(const Submit&));
  void compare(const Submit& submit);
  void change_labels(const Submit& submit);
  void update(const Submit& submit);
  void restore_now(const Submit& submit);
  void remove_now(const Submit& submit);
  std::string equal_content(const File& file, const std::string& data) const;
  bool has_held_service(const File& file, bool alone) const;
  void ask(const Submit& submit, const std::string& id, Decide decide);

  const CommandParts& parts_;
  Admission& admission_;
  ObjectCreator& creator_;
  ContentRefresher refresher_;
  ContentDestroyer destroyer_;
};

}  // namespace skein
