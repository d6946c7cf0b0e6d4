/* The assertions of who holds the manager's lock, with each kind of mutex that a manager can have. */
#include "node/pg/state/hand_lock.h"
#include "mesh/io/system/mutex.h"
#include "tests/unit/support/suite.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

enum { PLAIN, INHERITING, KINDS };

static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool was_taken;
} hand;

static void open_locked(int kind)
{
    if (kind == INHERITING)
        mutex_init_inheriting(&hand.lock);
    else
        pthread_mutex_init(&hand.lock, NULL);
    pthread_cond_init(&hand.changed, NULL);
    hand.was_taken = false;

    HAND_ASSERT_UNLOCKED(&hand);
    pthread_mutex_lock(&hand.lock);
    HAND_ASSERT_LOCKED(&hand);
}

static void *take_lock(void *unused)
{
    HAND_ASSERT_UNLOCKED(&hand);
    pthread_mutex_lock(&hand.lock);
    hand.was_taken = true;
    HAND_ASSERT_LOCKED(&hand);
    pthread_cond_signal(&hand.changed);
    pthread_mutex_unlock(&hand.lock);
    HAND_ASSERT_UNLOCKED(&hand);
    return unused;
}

START_TEST(the_owner_changes_in_a_condition_wait)
{
    pthread_t other;

    open_locked(_i);
    ck_assert_int_eq(pthread_create(&other, NULL, take_lock, NULL), 0);
    while (!hand.was_taken)
        pthread_cond_wait(&hand.changed, &hand.lock);
    ck_assert(hand_lock_is_mine(&hand.lock));

    pthread_mutex_unlock(&hand.lock);
    ck_assert(!hand_lock_is_mine(&hand.lock));
    pthread_join(other, NULL);
}
END_TEST

/* Tells whether a forked child fails the assertion that it holds the lock, or else the one that it does not. */
static bool aborts_child(bool takes_lock, bool asserts_locked)
{
    int status;
    pid_t child = fork();

    if (child == 0) {
        /* The abort is expected, and should leave neither a core file nor a message. */
        prctl(PR_SET_DUMPABLE, 0);
        close(STDERR_FILENO);
        signal(SIGABRT, SIG_DFL);

        if (takes_lock)
            pthread_mutex_lock(&hand.lock);
        if (asserts_locked)
            HAND_ASSERT_LOCKED(&hand);
        else
            HAND_ASSERT_UNLOCKED(&hand);
        _exit(0);
    }

    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert(status == 0 || (WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT));
    return status != 0;
}

START_TEST(a_child_holds_only_what_it_has_taken)
{
    open_locked(_i);
    ck_assert(aborts_child(false, true));
    ck_assert(!aborts_child(false, false));

    pthread_mutex_unlock(&hand.lock);
    ck_assert(aborts_child(false, true));
    ck_assert(!aborts_child(true, true));
    ck_assert(aborts_child(true, false));
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("hand_lock");
    TCase *tcase = suite_case(suite, "owner");

    tcase_add_loop_test(tcase, the_owner_changes_in_a_condition_wait, 0, KINDS);
    tcase_add_loop_test(tcase, a_child_holds_only_what_it_has_taken, 0, KINDS);
    return suite_run(suite);
}
