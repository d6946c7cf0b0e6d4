/* The wire string of parameter results keeps the format that released members parse. */
#include "mesh/wire/parameter_result.h"
#include "tests/unit/support/suite.h"

static struct parameter_results list, decoded;

START_TEST(results_survive_the_wire)
{
    char text[256];
    list.n = 0;
    parameter_results_add(&list, PARAMETER_OWN, "work_mem", "64MB");
    parameter_results_add(&list, PARAMETER_REFUSED, "shared_buffers", "out of memory; size=1: no");
    parameter_results_add(&list, PARAMETER_ALTERED, "search_path", "");
    parameter_results_encode(text, sizeof text, &list);
    ck_assert_str_eq(
        text, "own work_mem=64MB; refused shared_buffers: out of memory, size=1: no; altered search_path=");
    parameter_results_decode(&decoded, text);
    ck_assert_uint_eq(decoded.n, 3);
    ck_assert_str_eq(parameter_results_find(&decoded, PARAMETER_REFUSED, "shared_buffers")->text,
                     "out of memory, size=1: no");
    ck_assert_str_eq(parameter_results_find(&decoded, PARAMETER_ALTERED, "search_path")->text, "");
    ck_assert_ptr_null(parameter_results_find(&decoded, PARAMETER_REFUSED, "work_mem"));

    parameter_results_encode(text, 48, &list);
    ck_assert_str_eq(text, "own work_mem=64MB; altered search_path=");
}
END_TEST

START_TEST(malformed_results_are_skipped)
{
    parameter_results_decode(&decoded, "own; own name;; refused a:; future b=1; ");
    ck_assert_uint_eq(decoded.n, 2);
    ck_assert_str_eq(decoded.of[0].text, "");
    ck_assert_int_eq(decoded.of[1].state, PARAMETER_OTHER);
}
END_TEST

int main(void)
{
    Suite *suite = suite_create("parameter_result");
    TCase *tcase = suite_case(suite, "wire");
    tcase_add_test(tcase, results_survive_the_wire);
    tcase_add_test(tcase, malformed_results_are_skipped);
    return suite_run(suite);
}
