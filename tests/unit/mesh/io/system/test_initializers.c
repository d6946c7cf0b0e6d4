/* Unions are compared and sent as bytes, so the compiler must clear what an initializer does not name. */
#include "tests/unit/support/suite.h"

#include <string.h>

union value {
    char small;
    char large[64];
};

static void soil_stack(void)
{
    volatile unsigned char bytes[1024];
    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = 0xFF;
}

static void make_value(unsigned char out[static sizeof(union value)])
{
    union value value = {0};
    memcpy(out, &value, sizeof value);
}

START_TEST(a_short_member_clears_the_whole_union)
{
    static const unsigned char zeros[sizeof(union value)];
    unsigned char bytes[sizeof zeros];

    soil_stack();
    make_value(bytes);
    ck_assert_mem_eq(bytes, zeros, sizeof zeros);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("initializers");
    tcase_add_test(suite_case(suite, "unions"), a_short_member_clears_the_whole_union);
    return suite_run(suite);
}
