"""Gives a key file its own passphrase, in a format that slows down guessing."""

import base64
import os
import tempfile
from pathlib import Path
from typing import Any, Optional

from ansible.module_utils.basic import AnsibleModule  # type: ignore

DOCUMENTATION = """
module: pgmesh_key
short_description: Give a key file its own passphrase
description:
  - The file is replaced in one step, and only after its successor has been decrypted with I(secret).
options:
  path:
    description: The key file.
    type: path
    required: true
  kind:
    description: C(pgmesh) for a root key or an operator key, or C(tls) for an authority's key, which is generated if it is missing.
    type: str
    choices: [pgmesh, tls]
    required: true
  secret:
    description: The passphrase that the key should have.
    type: str
    required: true
  former:
    description: Passphrases that it may still have.
    type: list
    elements: str
    default: []
  variable:
    description: The variable from which I(secret) comes, for messages.
    type: str
    required: true
"""

# OpenSSL reads no key that needs 32 MB or more, so the rest of the work factor comes from repetition.
SCRYPT = ["-scrypt", "-scrypt_N", "16384", "-scrypt_r", "8", "-scrypt_p", "16"]
SCRYPT_OID = bytes.fromhex("06092b06010401da47040b")


def reseal_key(module: Any, key: bytes, old: str, new: str) -> Optional[bytes]:
    """Returns a key of pgmesh under the new passphrase, or None if the old one does not open it."""
    with tempfile.NamedTemporaryFile(dir=module.tmpdir) as copy:
        copy.write(key)
        copy.flush()

        # Writing to a command that has ended without reading its input would fail the task.
        readers = []
        for passphrase in (old, new):
            reader, writer = os.pipe()
            os.write(writer, passphrase.encode() + b"\n")
            os.close(writer)
            readers.append(reader)

        argv = [module.get_bin_path("pgmesh", required=True), "operator", "passphrase", "--key", copy.name]
        argv += ["--key-passphrase-file=fd:%d" % readers[0], "--new-passphrase-file=fd:%d" % readers[1]]
        rc, _, stderr = module.run_command(argv, pass_fds=readers, environ_update={"COLUMNS": "1000"})
        for reader in readers:
            os.close(reader)

        if rc != 0 and "could not decrypt" not in stderr:
            reason = stderr.strip().replace(copy.name, module.params["path"])
            module.fail_json(msg="Could not use %s for %s. %s" % (module.params["variable"], module.params["path"], reason))
        return Path(copy.name).read_bytes() if rc == 0 else None


def run_openssl(module: Any, arguments: list[str], key: bytes = b"", secret: str = "", check: bool = True) -> bytes:
    argv = [module.get_bin_path("openssl", required=True)] + arguments
    rc, stdout, _ = module.run_command(argv, data=key or None, binary_data=True, environ_update={"SECRET": secret}, check_rc=check)
    return str(stdout).encode() if rc == 0 else b""


def decrypt_tls_key(module: Any, key: bytes, secret: str) -> bytes:
    return run_openssl(module, ["pkey", "-passin", "env:SECRET"], key, secret, check=False)


def encrypt_tls_key(module: Any, plain: bytes, secret: str) -> bytes:
    key = run_openssl(module, ["pkcs8", "-topk8", "-v2", "aes-256-cbc", "-passout", "env:SECRET"] + SCRYPT, plain, secret)
    if decrypt_tls_key(module, key, secret) != plain:
        module.fail_json(msg="OpenSSL could not decrypt the key that it had encrypted. Nothing was changed.")
    return key


def uses_scrypt(key: bytes) -> bool:
    body = key.partition(b"-----BEGIN ENCRYPTED PRIVATE KEY-----")[2].partition(b"-----")[0]
    return SCRYPT_OID in base64.b64decode(body)


def convert_tls_key(module: Any, key: bytes, old: str, new: str) -> Optional[bytes]:
    plain = decrypt_tls_key(module, key, old)
    if not plain:
        return None
    return key if old == new and uses_scrypt(key) else encrypt_tls_key(module, plain, new)


def convert_pgmesh_key(module: Any, key: bytes, old: str, new: str) -> Optional[bytes]:
    """A key that was made without a passphrase stays so, because a service may use it."""
    sealed = reseal_key(module, key, old, new)
    if sealed is None:
        return None
    if b"pgmesh-sealed-key" not in key:
        module.warn('%s is not encrypted. "pgmesh root passphrase" or "pgmesh operator passphrase" encrypts it.' % module.params["path"])
        return key
    if old == new:
        return key
    return sealed if reseal_key(module, sealed, new, new) else None


def replace_file(path: Path, content: bytes) -> None:
    with tempfile.TemporaryDirectory(dir=path.parent, prefix=".key-") as scratch:
        draft, name = tempfile.mkstemp(dir=scratch)
        with open(draft, "wb") as file:
            file.write(content)
            file.flush()
            if path.exists():
                os.fchown(draft, path.stat().st_uid, -1)
            os.fsync(draft)
        os.replace(name, path)

    directory = os.open(path.parent, os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


def protect_key(module: Any) -> bool:
    """Returns whether the file has changed."""
    given = module.params
    path, secret = Path(given["path"]).resolve(), given["secret"]
    if given["kind"] == "tls" and not os.path.lexists(given["path"]):
        plain = run_openssl(module, ["genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256"])
        replace_file(path, encrypt_tls_key(module, plain, secret))
        return True

    key = path.read_bytes()
    convert = convert_tls_key if given["kind"] == "tls" else convert_pgmesh_key
    for old in dict.fromkeys([secret] + given["former"]):
        converted = convert(module, key, old, secret)
        if converted == key:
            return False
        if converted is not None:
            replace_file(path, converted)
            return True

    module.fail_json(
        msg="Could not decrypt %s, which was left unchanged. Set %s to its passphrase. To change the passphrase, also set "
        "pgmesh_passphrase to the former one." % (path, given["variable"])
    )
    return False


def main() -> None:
    module = AnsibleModule(
        argument_spec={
            "path": {"type": "path", "required": True},
            "kind": {"type": "str", "choices": ["pgmesh", "tls"], "required": True},
            "secret": {"type": "str", "required": True, "no_log": True},
            "former": {"type": "list", "elements": "str", "default": [], "no_log": True},
            "variable": {"type": "str", "required": True},
        }
    )
    try:
        module.exit_json(changed=protect_key(module))
    except OSError as error:
        module.fail_json(msg="Could not read or replace %s: %s." % (module.params["path"], error.strerror))


if __name__ == "__main__":
    main()
