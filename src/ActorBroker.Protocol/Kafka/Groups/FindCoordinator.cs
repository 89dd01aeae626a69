namespace ActorBroker.Protocol.Kafka;

/// <summary>The kinds of coordinators.</summary>
internal enum CoordinatorType : sbyte
{
    Group = 0,
    Transaction = 1,
    Share = 2,
}

/// <summary>Asks which broker coordinates a group or a transactional id. From v4 on, a request has several keys (KIP-699). The older
/// versions have their fields in another order, so the codecs are written by hand.</summary>
/// <param name="CoordinatorKeys">The group ids or transactional ids. Versions up to 3 have exactly one.</param>
[KafkaRequest<FindCoordinatorResponse>(10, "0-6", Flexible = "3+")]
internal sealed partial record FindCoordinatorRequest(CoordinatorType KeyType, string[] CoordinatorKeys)
{
    public static FindCoordinatorRequest Read(ref WireReader wire, short version)
    {
        var flexible = version >= 3;
        string[]? single = version <= 3 ? [wire.String(flexible)] : null;
        var type = version >= 1 ? (CoordinatorType)wire.Int8() : CoordinatorType.Group;
        var request = new FindCoordinatorRequest(type, single ?? wire.Strings(flexible));
        if (flexible) wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        var flexible = version >= 3;
        if (version <= 3) wire.String(CoordinatorKeys.Single(), flexible);
        if (version >= 1) wire.Int8((sbyte)KeyType);
        if (version >= 4) wire.Strings(CoordinatorKeys, flexible);
        if (flexible) wire.NoTags();
    }
}

/// <param name="Coordinators">Versions up to 3 have exactly one coordinator, without its key.</param>
internal sealed partial record FindCoordinatorResponse(int ThrottleTimeMs, FindCoordinatorResponse.Coordinator[] Coordinators)
{
    public static FindCoordinatorResponse Read(ref WireReader wire, short version)
    {
        var flexible = version >= 3;
        var throttle = version >= 1 ? wire.Int32() : 0;
        var response = new FindCoordinatorResponse(
            throttle,
            version <= 3 ? [Coordinator.ReadSingle(ref wire, version)] : wire.Array<Coordinator>(flexible, version));
        if (flexible) wire.SkipTags();
        return response;
    }

    public void Write(WireWriter wire, short version)
    {
        var flexible = version >= 3;
        if (version >= 1) wire.ThrottleTime(ThrottleTimeMs);
        if (version <= 3) Coordinators.Single().WriteSingle(wire, version);
        else wire.Array(Coordinators, flexible, version);
        if (flexible) wire.NoTags();
    }

    public readonly record struct Coordinator(
        string Key, BrokerId NodeId, string Host, int Port, ErrorCode ErrorCode, string? ErrorMessage)
        : IWireValue<Coordinator>
    {
        /// <summary>The entry for a key whose coordinator is unknown.</summary>
        public static Coordinator None(string key, ErrorCode error, string? message = null) =>
            new(key, BrokerId.None, "", -1, error, message);

        public static Coordinator Read(ref WireReader wire, short version)
        {
            var coordinator = new Coordinator(
                Key: wire.String(flexible: true),
                NodeId: wire.BrokerId(),
                Host: wire.String(flexible: true),
                Port: wire.Int32(),
                ErrorCode: wire.ErrorCode(),
                ErrorMessage: wire.NullableString(flexible: true));
            wire.SkipTags();
            return coordinator;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.String(Key, flexible: true);
            wire.BrokerId(NodeId);
            wire.String(Host, flexible: true);
            wire.Int32(Port);
            wire.ErrorCode(ErrorCode);
            wire.NullableString(ErrorMessage, flexible: true);
            wire.NoTags();
        }

        /// <summary>Versions up to 3 have the fields in another order, at the top level of the response.</summary>
        internal static Coordinator ReadSingle(ref WireReader wire, short version)
        {
            var flexible = version >= 3;
            var error = wire.ErrorCode();
            var message = version >= 1 ? wire.NullableString(flexible) : null;
            return new Coordinator("", wire.BrokerId(), wire.String(flexible), wire.Int32(), error, message);
        }

        internal void WriteSingle(WireWriter wire, short version)
        {
            var flexible = version >= 3;
            wire.ErrorCode(ErrorCode);
            if (version >= 1) wire.NullableString(ErrorMessage, flexible);
            wire.BrokerId(NodeId);
            wire.String(Host, flexible);
            wire.Int32(Port);
        }
    }
}
