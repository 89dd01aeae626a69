namespace ActorBroker.Protocol.Kafka;

/// <summary>A message of the protocol, or a structure in one, with its encoding in all versions.</summary>
internal interface IWireValue<TSelf>
    where TSelf : IWireValue<TSelf>
{
    /// <summary>Reads up to the structure's end, and ignores bytes after it, as Kafka does.</summary>
    /// <exception cref="WireException">The bytes are not this structure in this version.</exception>
    static abstract TSelf Read(ref WireReader wire, short version);

    /// <summary>Writes the fields that this version has.</summary>
    void Write(WireWriter wire, short version);
}

/// <summary>The body of a request with the type of its response.</summary>
internal interface IRequest<TSelf, TResponse> : IWireValue<TSelf>
    where TSelf : IRequest<TSelf, TResponse>
    where TResponse : IWireValue<TResponse>
{
    static abstract ApiKey Key { get; }
}
