"""The drivers for Python. See ../README.md."""

import asyncio
import importlib
import sys

driver, port, user, option = sys.argv[1:]
driver, _, style = driver.partition(":")
module = importlib.import_module(driver)
login = dict(host="localhost", port=int(port), user=user, password="app")


def read_requests():
    for line in sys.stdin:
        verb, number, text = line.rstrip("\n").split("\t")
        yield verb, int(number), text
        print("ok", flush=True)


def connect():
    if driver == "pyodbc":
        return module.connect(f"Driver=PostgreSQL Unicode;Server=localhost;Port={port};Database=app;Uid={user};Pwd=app;{option}")
    database = {"dbname" if driver == "psycopg" else "database": "app"}
    return module.connect(**login, **database, **eval(f"dict({option})"))


def serve_dbapi():
    connection = connect()
    connection.autocommit = True
    kept = []
    for verb, number, text in read_requests():
        if verb == "begin":
            connection.autocommit = False
        elif verb == "commit":
            while kept:
                kept.pop().close()
            connection.commit()
            connection.autocommit = True
        else:
            cursor = connection.cursor()
            cursor.execute(text, (number,))
            if verb == "query":
                kept.append(cursor)
            else:
                cursor.close()


async def serve_asyncpg():
    connection = await connect()
    for verb, number, text in read_requests():
        if verb == "begin":
            transaction = connection.transaction()
            await transaction.start()
        elif verb == "commit":
            await transaction.commit()
        elif verb == "prepared" and style == "prepare":
            await (await connection.prepare(text)).fetch(number)
        else:
            await connection.execute(text, number)


if driver == "asyncpg":
    asyncio.run(serve_asyncpg())
else:
    serve_dbapi()
