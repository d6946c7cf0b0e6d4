<?php
// The drivers for PHP. See ../README.md.
[, $driver, $port, $user, $option] = $argv;
set_error_handler(fn($level, $message) => throw new ErrorException($message));

function run_pdo(PDO $db, string $verb, int $number, string $text): bool {
    static $kept;
    if ($verb == 'begin')
        return $db->beginTransaction();
    if ($verb == 'prepared')
        return $db->prepare($text)->execute([$number]);
    $kept = null;
    return $verb == 'commit' ? $db->commit() : ($kept = $db->prepare($text))->execute([$number]);
}

function run_pgsql(PgSql\Connection $db, string $verb, int $number, string $text, string $option): bool {
    static $prepared = [];
    if ($verb == 'begin' || $verb == 'commit')
        return (bool)pg_query($db, $verb);
    if ($verb == 'query' || $option == 'pg_query_params')
        return (bool)pg_query_params($db, $text, [$number]);
    $prepared[$text] ??= pg_prepare($db, md5($text), $text);
    return (bool)pg_execute($db, md5($text), [$number]);
}

$login = "host=localhost port=$port dbname=app user=$user password=app";
$db = $driver == 'pdo' ? new PDO("pgsql:$login", options: eval("return [$option];")) : pg_connect($login);
while ($line = fgets(STDIN)) {
    [$verb, $number, $text] = explode("\t", rtrim($line, "\n"));
    if (!"run_$driver"($db, $verb, (int)$number, $text, $option))
        exit(1);
    echo "ok\n";
}
