# shellcheck shell=bash disable=SC2154 # The variables belong to lib.sh and arena.sh.
# Faults of faults.txt: wall clocks that jump. faults.sh explains the functions and sources this file.

# live/wallclock.so, loaded into every program of a host, adds the seconds in this file to its wall clock.

step_clock() { echo "$2" >"$work/$1.clock"; } # name, seconds
begin_clock_ahead() { step_clock "$1" 3600; }
end_clock_ahead() { step_clock "$1" 0; }
begin_clock_back() { step_clock "$1" -3600; }
end_clock_back() { step_clock "$1" 0; }
begin_clock_1970() { step_clock "$1" "-$(date +%s)"; }
end_clock_1970() { step_clock "$1" 0; }
begin_clock_ten_years() { step_clock "$1" 315360000; }
end_clock_ten_years() { step_clock "$1" 0; }
begin_clock_standby() { step_clock "$2" -3600; }
end_clock_standby() { step_clock "$2" 0; }
begin_clock_witness() { step_clock wit1 315360000; }
end_clock_witness() { step_clock wit1 0; }
# A standby that lags on purpose, and commits from two hours ahead of it.
setting() { # name, setting, value: '' takes it back
    local change="SET $2 = '$3'"
    [ -n "$3" ] || change="RESET $2"
    sql "$1" "ALTER SYSTEM $change" && sql "$1" 'SELECT pg_reload_conf()' >/dev/null
}
begin_clock_ahead_delayed() {
    step_clock "$1" 7200 && setting "$2" recovery_min_apply_delay 1h && await 10 barred "$2" delayed
}
end_clock_ahead_delayed() { step_clock "$1" 0; await 30 setting "$2" recovery_min_apply_delay ''; }
# A leap second, told to nobody; and a database moves to another time zone.
begin_leap_second() {
    local name
    for name in "${MEMBERS[@]}"; do step_clock "$name" -1; done
    setting "$1" timezone Pacific/Apia && setting "$1" log_timezone Pacific/Apia
}
end_leap_second() {
    local name
    for name in "${MEMBERS[@]}"; do step_clock "$name" 0; done
    setting "$1" timezone '' && setting "$1" log_timezone ''
}
