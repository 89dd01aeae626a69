using System.Threading.Channels;

namespace ActorBroker.Tests.Interop.Amqp;

/// <summary>Passes values from the callbacks of a client to the test, in order.</summary>
public sealed class Inbox<T>
{
    private readonly Channel<T> _values = Channel.CreateUnbounded<T>();

    public Task AddAsync(T value) => _values.Writer.WriteAsync(value).AsTask();

    public Task<T> NextAsync() => _values.Reader.ReadAsync().AsTask().WaitAsync(ChildProcess.MaxWait);

    public async Task<List<T>> NextAsync(int count)
    {
        var values = new List<T>();
        while (values.Count < count) values.Add(await NextAsync());
        return values;
    }
}
