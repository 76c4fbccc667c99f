// The sentence that explains an object, without its full stop. The steps go to the narrator. Blocks.
#pragma once
#include <string>
#include <vector>

#include "runtime/history/why_narrator.h"
#include "runtime/history/why_subject.h"

namespace skein {

// `life`: records about the object, oldest first. Of a task, all if `is_whole`; of other objects, the creation.
struct WhyLife {
  std::vector<RecordPtr> records;
  bool is_whole = true;
};

std::string task_story(Narrator& narrator, const WhySubject& subject, const WhyLife& life);
std::string object_story(Narrator& narrator, const WhySubject& subject, const WhyLife& life);
std::string volume_story(Narrator& narrator, const WhySubject& subject);  // without its users

// "waits for a node: no suitable node (...)", "waits for service db". REQUIRES that the task is held back.
std::string waiting_words(Narrator& narrator, const Task& task);

}  // namespace skein
