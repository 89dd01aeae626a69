# Completes the output of the CycloneDX tool, which sees only NuGet metadata. $extra holds arrays of additional components.
($extra | add | map(.["bom-ref"] = .purl)) as $added
| .metadata.component["bom-ref"] as $broker
| .components += $added
| (.dependencies[] | select(.ref == $broker) | .dependsOn) += ($added | map(.purl))
# These packages declare their license as a URL or a file instead of an SPDX identifier.
| (.components[] | select(.name == "Apache.Arrow") | .licenses) = [{license: {id: "Apache-2.0"}}]
| (.components[] | select(.name == "K4os.Compression.LZ4") | .licenses) = [{license: {id: "MIT"}}]
| (.components[] | select(.name == "LightningDB") | .licenses) = [{license: {id: "OLDAP-2.8"}}]
# This package's metadata omits part of the copyright notice in its license file.
| (.components[] | select(.name == "K4os.Compression.LZ4") | .copyright) = "Copyright (c) 2017 Milosz Krajewski"
# Several SBOMs are derived from the same input, and they must not share a serial number.
| del(.serialNumber)
