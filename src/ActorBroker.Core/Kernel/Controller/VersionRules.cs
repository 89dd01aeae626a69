using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Raises the cluster's <see cref="MetadataVersion"/>.</summary>
/// <remarks>Invariants: the level never falls, and each broker that has registered since a migration supports it.</remarks>
internal static class VersionRules
{
    /// <summary>True if the cluster has a level at which this release can't serve. The controller raises it before it admits a
    /// broker.</summary>
    public static bool NeedsMigration(MetadataImage image) => image.ClusterId.Length > 0 && !image.Allows(MetadataVersions.Supported.Min);

    /// <summary>Checks that a broker whose release supports these levels may be in the cluster.</summary>
    public static ApiResult Admits(MetadataImage image, MetadataVersions versions) => versions.Contains(image.MetadataVersion)
        ? ApiResult.Ok
        : new ApiResult(
            ErrorCode.UnsupportedVersion,
            $"The cluster is at metadata.version {(short)image.MetadataVersion}, but this broker's release supports only {versions}. "
            + (image.MetadataVersion < versions.Min
                ? "Stop all brokers, and then start them with the new release."
                : "Run the same release as the other brokers."));

    internal static ApiResult Check(MetadataImage image, MetadataVersion level)
    {
        if (level < image.MetadataVersion)
            return new ApiResult(
                ErrorCode.InvalidUpdateVersion,
                $"metadata.version is {(short)image.MetadataVersion} and can't be lowered to {(short)level}, because the controller "
                + "journal may contain events that older releases can't read.");
        if (level == image.MetadataVersion) return ApiResult.Ok;
        if (!MetadataVersions.Supported.Contains(level))
            return new ApiResult(
                ErrorCode.InvalidUpdateVersion,
                $"This release supports metadata.version {MetadataVersions.Supported}, not {(short)level}.");
        if (NeedsMigration(image)) return ApiResult.Ok; // The registrations are those of the earlier release, whose brokers have stopped.
        var behind = image.Brokers.Values.Where(b => !b.Versions.Contains(level))
            .Select(b => $"broker {b.Id}{(b.IsFenced ? " (not running)" : "")} supports {b.Versions}").ToList();
        return behind.Count == 0
            ? ApiResult.Ok
            : new ApiResult(
                ErrorCode.InvalidUpdateVersion,
                $"metadata.version can't be raised to {(short)level}: {string.Join(", ", behind)}. "
                + "Start each broker with the new release first, or remove it from the cluster.");
    }

    /// <summary>Raises the level. <see cref="VersionGate"/> has already checked the command.</summary>
    internal static Decision Raise(MetadataImage image, ControllerCommand.RaiseMetadataVersion command) => new(
        command.ValidateOnly || command.Level == image.MetadataVersion ? [] : [new MetadataEvent.MetadataVersionRaised(command.Level)],
        new ControllerCommand.RaiseMetadataVersion.Answer(ApiResult.Ok));
}
