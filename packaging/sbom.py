#!/usr/bin/env python3
"""Prints a CycloneDX SBOM of an image that scripts/image saved.

It lists Penstock and the Debian packages that packaging/image/assemble recorded in the image.
"""
import argparse
import json
import sys
import tarfile
from email.parser import HeaderParser
from pathlib import Path
from typing import Any
from urllib.parse import quote

STATUS_DIRECTORY = "var/lib/dpkg/status.d/"
OS_RELEASE = "etc/os-release"


def read_member(archive: tarfile.TarFile, name: str) -> str:
    stream = archive.extractfile(name)
    if stream is None:
        raise KeyError(f"{name} is not a file")
    return stream.read().decode()


def read_image(path: Path) -> tuple[str, dict[str, str]]:
    """Returns the name of the image, and the text of its package records and its os-release file by path."""
    files = {}
    with tarfile.open(path) as archive:
        manifest = json.loads(read_member(archive, "manifest.json"))[0]
        for name in manifest["Layers"]:
            with tarfile.open(fileobj=archive.extractfile(name)) as layer:
                for member in layer.getmembers():
                    if member.isfile() and member.name.startswith((STATUS_DIRECTORY, OS_RELEASE)):
                        files[member.name] = read_member(layer, member.name)
    return manifest["RepoTags"][0], files


def component_of(record: str, system: dict[str, str]) -> dict[str, Any]:
    fields = HeaderParser().parsestr(record)
    source, source_version = fields["Source"].split()
    purl = (f"pkg:deb/{system['ID']}/{quote(fields['Package'])}@{quote(fields['Version'])}"
            f"?arch={fields['Architecture']}&distro={system['ID']}-{system['VERSION_ID']}&upstream={quote(source)}")
    # Debian's advisories name source packages, such as openssl for libssl3. Trivy ignores the qualifier `upstream`.
    properties = [{"name": "aquasecurity:trivy:SrcName", "value": source},
                  {"name": "aquasecurity:trivy:SrcVersion", "value": source_version.strip("()")}]
    return {"type": "library", "bom-ref": purl, "name": fields["Package"], "version": fields["Version"], "purl": purl,
            "properties": properties}


def sbom_of(image: str, files: dict[str, str]) -> dict[str, Any]:
    settings = (line.partition("=") for line in files[OS_RELEASE].splitlines())
    system = {key: value.strip('"') for key, _, value in settings}
    packages = [component_of(text, system) for name, text in sorted(files.items()) if name.startswith(STATUS_DIRECTORY)]
    if not packages:
        raise KeyError(f"/{STATUS_DIRECTORY} is empty")
    repository, _, version = image.rpartition(":")
    penstock = {"type": "application", "bom-ref": "penstock", "name": "penstock", "version": version,
                "licenses": [{"license": {"id": "Apache-2.0"}}]}
    operating_system = {"type": "operating-system", "name": system["ID"], "version": system["VERSION_ID"]}
    return {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {"component": {"type": "container", "bom-ref": image, "name": repository, "version": version}},
        "components": [penstock, operating_system, *packages],
        "dependencies": [{"ref": image, "dependsOn": ["penstock", *(package["bom-ref"] for package in packages)]}],
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("archive", type=Path, help="the image, as a docker-archive")
    parser.add_argument("--names", action="store_true", help="print only the names of the Debian packages")
    options = parser.parse_args()
    archive = options.archive
    try:
        sbom = sbom_of(*read_image(archive))
        names = [component["name"] for component in sbom["components"] if "purl" in component]
        print("\n".join(names) if options.names else json.dumps(sbom, indent=2))
    except (OSError, KeyError, tarfile.TarError) as error:
        sys.exit(f"Failed to read the packages of the image {archive}: {error}")


if __name__ == "__main__":
    main()
