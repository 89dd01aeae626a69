using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Diagnostics;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.MetadataSync;

/// <summary>The settings and dependencies of a <see cref="MetadataFollower"/>.</summary>
/// <param name="Incarnation">Identifies this process of the broker.</param>
/// <param name="Controller">Forwards messages to the controller.</param>
/// <param name="Metadata">Receives each new image, and publishes it when the replicas have applied it.</param>
/// <param name="Interval">The time between two heartbeats.</param>
/// <param name="FirstImage">Is called with the first image that has all metadata of a controller.</param>
/// <param name="Replaced">Is called when another process has registered with this broker's id.</param>
internal sealed record FollowerParts(
    BrokerId Broker, UInt128 Incarnation, IActorRef Controller, IActorRef Metadata, TimeSpan Interval,
    Action<MetadataImage> FirstImage, Action<BrokerImage> Replaced, ILogger Log)
{
    public ServingLease Lease { get; init; } = ServingLease.Always;

    public ClusterClock Clock { get; init; } = ClusterClock.Standalone;

    /// <summary>The broker's own wall clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public ImmutableArray<BrokerId> Voters { get; init; } = [];

    /// <summary>Is called when this process was unregistered, which is possible while it is paused or cut off.</summary>
    public Action Unregistered { get; init; } = static () => { };

    /// <summary>Is called with the reason if the controller sends this starting broker no metadata.</summary>
    public Action<string> Refused { get; init; } = static _ => { };

    /// <summary>Is called when the lease has ended.</summary>
    public Action LeaseEnded { get; init; } = static () => { };

    /// <summary>The metadata followers of the other brokers whose nodes are known.</summary>
    public Func<IEnumerable<ICanTell>> Others { get; init; } = static () => [];
}

/// <summary>
/// <c>/user/broker/follower</c>: receives the metadata from the controller. Sends heartbeats, requests lost changes again, builds images
/// with <see cref="MetadataLoader"/>, and renews the broker's <see cref="ServingLease"/>.
/// </summary>
internal sealed partial class MetadataFollower : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan SkewWarningInterval = TimeSpan.FromMinutes(5);

    private readonly FollowerParts _parts;
    private readonly RepeatedEvent _skewWarnings;
    private readonly MetadataLoader _loader = new();
    private long _sentVersion = -1;
    private long _publishedVersion;
    private bool _hasFirstImage;
    private bool _hasReportedGap;
    private bool _wasRegistered;
    private bool _wasReplaced;

    private sealed record Tick;

    public static Props Props(FollowerParts parts) => Akka.Actor.Props.Create(() => new MetadataFollower(parts));

    public MetadataFollower(FollowerParts parts)
    {
        _parts = parts;
        _skewWarnings = new RepeatedEvent(parts.Time, SkewWarningInterval);
        _lease = new BrokerLease(parts.Lease.Limit, parts.Voters);
        Receive<MetadataDelta>(delta => Loaded(_loader.TryLoad(delta)));
        Receive<MetadataSnapshotPart>(part => Loaded(_loader.TryLoad(part, Sender)));
        Receive<BrokerHeartbeatResponse>(response =>
        {
            parts.Controller.Forward(response); // The controller node watches whether the controller answers.
            if (response.Refusal is { } why)
            {
                parts.Refused(why);
                return;
            }
            UpdateClock(response);
            if (response.Version <= Image.Version) CaughtUp();
            UpdateLease(lease => lease.ControllerAnswered(
                TimeSpan.FromTicks(response.SentAt), response.Version, Sender.Path.Address.HasLocalScope, Now));
        });
        Receive<Ping>(ping => Sender.Tell(new Pong(parts.Broker, ping.SentAt, Image.Version)));
        Receive<Pong>(pong => UpdateLease(lease =>
        {
            lease.Received(Image.Version);
            lease.BrokerAnswered(pong.Broker, TimeSpan.FromTicks(pong.SentAt), pong.Version, Now);
        }));
        Receive<MetadataImage>(published =>
        {
            _publishedVersion = published.Version;
            UpdateLease(lease => lease.Published(published, parts.Broker, Now));
            // The controller unfences this broker as soon as it knows this version.
            if (published.Brokers.TryGetValue(parts.Broker, out var self) && self.IsFenced) SendHeartbeat(hasGap: false);
        });
        Receive<Tick>(_ =>
        {
            _hasReportedGap = false;
            SendHeartbeat(hasGap: false);
            CheckLease();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private MetadataImage Image => _loader.Image;

    private long ClockMs => _parts.Time.GetUtcNow().ToUnixTimeMilliseconds();

    protected override void PreStart()
    {
        _parts.Metadata.Tell(new MetadataActor.Subscribe(Self));
        SendHeartbeat(hasGap: false);
        Timers.StartPeriodicTimer(new Tick(), new Tick(), _parts.Interval);
    }

    private void SendHeartbeat(bool hasGap) => _parts.Controller.Tell(
        new BrokerHeartbeat(_parts.Broker, _parts.Incarnation, Image.Version, _publishedVersion, hasGap)
        {
            SentAt = Now.Ticks,
            Versions = MetadataVersions.Supported,
            ClockMs = _parts.Clock == ClusterClock.Standalone ? 0 : ClockMs,
        });

    private void UpdateClock(BrokerHeartbeatResponse response)
    {
        var clock = _parts.Clock;
        clock.Update(response.Time, ClockMs, roundTrip: Now - TimeSpan.FromTicks(response.SentAt));
        if (!clock.IsSkewed || clock.Skew is not { } skew || !_skewWarnings.Occurred(out _)) return;
        Log.ClockSkew(_parts.Log, _parts.Broker, (long)skew.Duration().TotalSeconds, skew > TimeSpan.Zero ? "ahead of" : "behind");
    }

    private void Loaded(bool isComplete)
    {
        if (isComplete)
        {
            SendImage();
            return;
        }
        // A gap is reported once between two heartbeats, because all later changes follow the same gap.
        if (_hasReportedGap) return;
        _hasReportedGap = true;
        Log.HasGap(_parts.Log, Image.Version);
        SendHeartbeat(hasGap: true);
    }

    /// <summary>Metadata may come in several messages, so only the controller's response shows that the image is complete.</summary>
    private void CaughtUp()
    {
        if (!_hasFirstImage) _parts.FirstImage(Image);
        _hasFirstImage = true;
        SendImage();
    }

    private void SendImage()
    {
        if (_sentVersion == Image.Version) return;
        _sentVersion = Image.Version;
        _parts.Metadata.Tell(new MetadataActor.Newest(Image));
        CheckRegistration();
    }

    private void CheckRegistration()
    {
        if (!Image.Brokers.TryGetValue(_parts.Broker, out var registered))
        {
            if (_wasRegistered) _parts.Unregistered();
        }
        else if (registered.Incarnation == _parts.Incarnation) _wasRegistered = true;
        else if (_wasRegistered && !_wasReplaced)
        {
            _wasReplaced = true;
            _parts.Replaced(registered);
        }
    }
}
