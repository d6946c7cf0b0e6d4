/* view_distance.c: what the distance between members adds to a failover. */
#include <string.h>

#include "mesh/io/client/view.h"
#include "mesh/io/system/json.h"

/* Promises, seals, the decision and the first lease take a round trip each.  Short ones are part of every estimate. */
enum { ROUND_TRIPS = 4, NEGLIGIBLE_MS = 10 };

static long long find_round_trip_ms(const struct view_member *from, const struct view_member *to)
{
    const json_t *hears = json_object_get(from->json, "hears");
    for (size_t i = 0; i < json_array_size(hears); i++)
        if (strcmp(json_text(json_array_get(hears, i), "name"), to->name) == 0)
            return json_number(json_array_get(hears, i), "rtt_us", 0) / 1000;
    return 0;
}

/* The members within the result are a quorum, and enough to be sealed. */
long long view_distance_ms(const struct view *v, const struct view_member *who, uint32_t there)
{
    long long nearest = -1;
    for (int i = 0; i < v->n; i++) {
        long long radius = find_round_trip_ms(who, &v->members[i]);
        uint32_t within = 0;
        struct view_side side;
        for (int k = 0; k < v->n; k++)
            within |= find_round_trip_ms(who, &v->members[k]) <= radius ? 1u << k : 0;
        view_side(v, there & within, &side);
        if (side.quorum && side.seals && (nearest < 0 || radius < nearest))
            nearest = radius;
    }
    return nearest < NEGLIGIBLE_MS ? 0 : ROUND_TRIPS * nearest;
}
