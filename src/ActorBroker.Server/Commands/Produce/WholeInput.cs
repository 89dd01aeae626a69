namespace ActorBroker.Server.Commands;

/// <summary>Reads a stream to its end, as the value of one record.</summary>
internal static class WholeInput
{
    /// <param name="maxBytes">The value of <c>max.request.size</c>.</param>
    /// <exception cref="InvalidDataException">The stream is longer.</exception>
    public static async Task<byte[]> ReadAsync(Stream input, int maxBytes, CancellationToken cancellation)
    {
        using var value = new MemoryStream();
        var buffer = new byte[64 << 10];
        // A read from a terminal or a pipe does not end by itself when the command does.
        while (await input.ReadAsync(buffer, cancellation).AsTask().WaitAsync(cancellation) is > 0 and var read)
        {
            if (value.Length + read > maxBytes)
                throw new InvalidDataException(
                    $"The input is larger than {maxBytes} bytes. Raise the client's max.request.size and the topic's max.message.bytes");
            value.Write(buffer, 0, read);
        }

        return value.ToArray();
    }
}
