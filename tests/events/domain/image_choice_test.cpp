// When an update looks the name of its image up again, and which tasks that replaces.
#include "events/domain/image_choice.h"

#include <gtest/gtest.h>

#include <vector>

#include "events/domain/image_pins.h"
#include "events/domain/service.h"
#include "events/domain/service_dirty.h"

namespace skein {
namespace {

ExactImage built_image(char digit) {
  ExactImage image;
  image.set_id("sha256:" + std::string(64, digit));
  return image;
}

ExactImage pushed_image(char digit) {
  ExactImage image;
  image.set_digest("app:1@sha256:" + std::string(64, digit));
  return image;
}

class ImageChoiceTest : public testing::Test {
 protected:
  ImageChoiceTest() {
    ServiceSpec& spec = *service_.mutable_spec();
    spec.mutable_replicated()->set_replicas(1);
    container_of(spec).set_image("app:1");
    container_of(spec).add_secrets()->set_content("set by the leader");
    image_choice::pin_found(spec, built_image('a'), WallTime{1}, nullptr, {});
  }

  static ContainerSpec& container_of(ServiceSpec& spec) { return *spec.mutable_task()->mutable_container(); }

  // As Docker's clients read it.
  ServiceSpec shown() const {
    ServiceSpec spec = service_.spec();
    spec.mutable_task()->set_runtime("container");
    container_of(spec).clear_pin();
    return spec;
  }
  ServiceSpec written_anew() const {
    ServiceSpec spec = shown();
    spec.mutable_task()->clear_runtime();
    return spec;
  }
  ServiceSpec with_variable() const {
    ServiceSpec spec = shown();
    container_of(spec).add_env("A=1");
    return spec;
  }

  // Applies an update at a time when the name means `meaning`. Returns whether the tasks are replaced.
  bool update(const ServiceSpec& wanted, const ExactImage& meaning, bool is_scaling = false) {
    UpdateService command;
    *command.mutable_spec() = wanted;
    container_of(*command.mutable_spec()).mutable_secrets(0)->clear_content();
    image_choice::inherit(command, service_.spec(), is_scaling);
    const image_choice::Plan plan = image_choice::plan_update(command, service_);
    if (plan.looks_up) image_choice::pin_found(*command.mutable_spec(), meaning, WallTime{2}, &service_.spec(), ran_);
    container_of(*command.mutable_spec()).mutable_secrets(0)->set_content("set by the leader");
    warning_ = plan.warning;
    const bool replaces = tasks_differ(service_.spec(), command.spec());
    *service_.mutable_spec() = command.spec();
    service_.clear_update_status();
    return replaces;
  }
  std::string runs() const { return image_pins::pin_or_name(service_.spec().task()); }

  Service service_;
  std::vector<ExactImage> ran_;
  std::string warning_;
};

TEST_F(ImageChoiceTest, ScalingKeepsTheImageAlsoIfItsNameHasMoved) {
  ServiceSpec more = shown();
  more.mutable_replicated()->set_replicas(5);
  EXPECT_FALSE(update(more, built_image('b')));
  EXPECT_FALSE(update(shown(), built_image('b'), true));
  EXPECT_EQ(runs(), built_image('a').id());
}

TEST_F(ImageChoiceTest, AnUnchangedDeploymentReplacesTasksOnlyForAnotherImage) {
  const ImagePin before = service_.spec().task().container().pin();
  EXPECT_FALSE(update(written_anew(), built_image('a')));
  EXPECT_EQ(service_.spec().task().container().pin().SerializeAsString(), before.SerializeAsString());
  EXPECT_TRUE(update(written_anew(), built_image('b')));
  EXPECT_TRUE(update(shown(), pushed_image('c')));  // --image with the same name
  EXPECT_EQ(runs(), pushed_image('c').digest());
}

TEST_F(ImageChoiceTest, AnUpdateThatReplacesTheTasksLooksTheNameUp) {
  ServiceSpec forced = shown();
  forced.mutable_task()->set_force_update(1);
  EXPECT_TRUE(update(forced, built_image('b')));
  EXPECT_EQ(runs(), built_image('b').id());
  EXPECT_TRUE(update(with_variable(), built_image('c')));
  EXPECT_EQ(runs(), built_image('c').id());
}

TEST_F(ImageChoiceTest, AfterARollbackOnlyAnUpdateThatAsksForTheNameChangesTheImage) {
  service_.mutable_update_status()->set_state(UpdateStatus::ROLLBACK_COMPLETED);
  EXPECT_FALSE(update(shown(), built_image('b'), true));
  EXPECT_TRUE(update(with_variable(), built_image('b')));
  EXPECT_EQ(runs(), built_image('a').id());
  EXPECT_NE(warning_.find("keeps image aaaaaaaaaaaa"), std::string::npos) << warning_;
  EXPECT_TRUE(update(shown(), built_image('b')));
  EXPECT_EQ(runs(), built_image('b').id());
}

TEST_F(ImageChoiceTest, TheFirstPinOfAServiceReplacesOnlyTasksWithAnotherImage) {
  for (const char running : {'a', 'b'}) {
    container_of(*service_.mutable_spec()).clear_pin();
    ran_ = {built_image('a'), built_image(running)};
    EXPECT_EQ(update(written_anew(), built_image('a')), running == 'b');
    EXPECT_EQ(runs(), built_image('a').id());
    EXPECT_TRUE(update(written_anew(), built_image('c')));
  }
}

TEST_F(ImageChoiceTest, ADigestFromTheClientAndTheSameInAPinAreOneImage) {
  container_of(*service_.mutable_spec()).clear_pin();
  container_of(*service_.mutable_spec()).set_image(pushed_image('d').digest());
  EXPECT_EQ(image_choice::last_meaning(service_.spec(), "app:1").value_or(ExactImage{}).digest(),
            pushed_image('d').digest());
  ServiceSpec tag_alone = written_anew();
  container_of(tag_alone).set_image("app:1");
  EXPECT_FALSE(update(tag_alone, pushed_image('d')));
}

TEST_F(ImageChoiceTest, ANodeCannotNameAnotherRepository) {
  ExactImage reported = built_image('e');
  reported.set_digest("elsewhere.test/other@" + reported.id());
  EXPECT_EQ(image_pins::exact_name(image_pins::adopt(shown().task(), reported)), "app:1@" + reported.id());
}

TEST_F(ImageChoiceTest, ALoginIsInheritedOnlyWithinItsRegistry) {
  const auto inherits = [this](const char* from, const char* to) {
    container_of(*service_.mutable_spec()).set_image(from);
    container_of(*service_.mutable_spec()).mutable_pull()->set_auth_payload("login");
    return !service::auth_for(service_.spec(), to).empty();
  };
  EXPECT_TRUE(inherits("one.test/app:1", "one.test/other/app:2"));
  EXPECT_TRUE(inherits("acme/app:1", "docker.io/library/redis"));
  EXPECT_TRUE(inherits("app:1", "index.docker.io/acme/app"));
  EXPECT_FALSE(inherits("one.test/app:1", "two.test/app:1"));
  EXPECT_FALSE(inherits("one.test/app:1", "one.test:5000/app:1"));
  EXPECT_FALSE(inherits("one.test/app:1", "app:1"));
}

}  // namespace
}  // namespace skein
