using System.Runtime.Serialization;

namespace ActorBroker.Messages.Wire;

/// <summary>Encodes requests, and the answers and other events that the gateway sends.</summary>
/// <remarks>A manifest ends with the version of its message. Fields may be added at the end of a version if a reader may ignore them. Each
/// request begins with its id, its sender's frame size and its own size if that is too large, so that a gateway can refuse any request of
/// any version with an answer.</remarks>
internal static class MessageCodec
{
    private static readonly Dictionary<Type, Format> ByType = RequestFormats.All.Concat(EventFormats.All).ToDictionary(f => f.Type);
    private static readonly Dictionary<string, Format> Requests = RequestFormats.All.ToDictionary(f => f.Manifest);
    private static readonly Dictionary<string, Format> Events = EventFormats.All.ToDictionary(f => f.Manifest);

    public static string ManifestOf(object message) => FormatOf(message).Manifest;

    public static bool IsEvent(string manifest) => Events.ContainsKey(manifest);

    public static byte[] WriteEvent(IGatewayMessage message) => FormatOf(message).Write(new(), message).ToArray();

    /// <exception cref="GatewayException">The message is damaged.</exception>
    public static IGatewayMessage ReadEvent(string manifest, byte[] bytes)
    {
        try
        {
            return Events[manifest].Read(new(bytes), Guid.Empty);
        }
        catch (ArgumentException e)
        {
            throw Unreadable(Guid.Empty, e);
        }
    }

    /// <param name="frameBytes">The largest frame that the sender sends and receives.</param>
    public static byte[] WriteRequest(Request request, int frameBytes)
    {
        var writer = FormatOf(request).Write(Start(tooLarge: 0), request);
        return (writer.Length <= frameBytes - Frames.EnvelopeBytes ? writer : Start(tooLarge: writer.Length)).ToArray();

        MessageWriter Start(int tooLarge) => new MessageWriter().Id(request.Id).Int32(frameBytes).Int32(tooLarge);
    }

    /// <param name="frameBytes">The largest frame that the sender receives.</param>
    /// <exception cref="GatewayException">The request is damaged, too large or unknown.</exception>
    public static Request ReadRequest(string manifest, byte[] bytes, out int frameBytes)
    {
        var reader = new MessageReader(bytes);
        var id = Guid.Empty;
        try
        {
            id = reader.Id();
            frameBytes = Frames.Limit(reader.Int32());
            if (reader.Int32() is not 0 and var size)
                throw new GatewayException(
                    id, GatewayError.MessageTooLarge,
                    $"The request is {size} bytes, but a frame can hold only {frameBytes - Frames.EnvelopeBytes}. Send fewer records, or "
                    + "increase the sender's akka.remote.dot-netty.tcp.maximum-frame-size (up to 4 MiB).");
            return Requests.TryGetValue(manifest, out var format)
                ? (Request)format.Read(reader, id)
                : throw new GatewayException(
                    id, GatewayError.UnsupportedVersion, "This release does not support the request type or version.");
        }
        catch (ArgumentException e)
        {
            throw Unreadable(id, e);
        }
    }

    private static GatewayException Unreadable(Guid id, ArgumentException cause) =>
        new(id, GatewayError.InvalidRequest, $"Failed to deserialize the message: {cause.Message}");

    private static Format FormatOf(object message) =>
        ByType.GetValueOrDefault(message.GetType())
            ?? throw new SerializationException($"{message.GetType()} is not a gateway message");
}

/// <summary>How one type of message is written and read.</summary>
/// <param name="Read">Gets the id of a request, which precedes its fields.</param>
internal sealed record Format(
    Type Type, string Manifest, Func<MessageWriter, object, MessageWriter> Write, Func<MessageReader, Guid, IGatewayMessage> Read)
{
    public static Format Of<T>(string manifest, Func<MessageWriter, T, MessageWriter> write, Func<MessageReader, Guid, T> read)
        where T : class, IGatewayMessage => new(typeof(T), manifest, (writer, message) => write(writer, (T)message), read);
}
