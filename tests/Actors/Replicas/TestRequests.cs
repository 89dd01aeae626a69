using System.Text;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>An append request; the test awaits its answer.</summary>
internal sealed class TestAppend(AppendOrigin origin = AppendOrigin.Producer) : AppendRequest(origin)
{
    private readonly TaskCompletionSource<TestAppend> _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<TestAppend> Reply => _answered.Task.WaitAsync(TimeSpan.FromSeconds(60));

    protected override void Answered() => _answered.SetResult(this);

    public static TestAppend Of(
        int records, short acks = -1, long producerId = -1, int sequence = -1, int valueBytes = 10, string? key = null,
        AppendOrigin origin = AppendOrigin.Producer)
    {
        using var builder = new RecordBatchBuilder(RecordBatchOptions.Default with
        {
            ProducerId = producerId,
            ProducerEpoch = (short)(producerId < 0 ? -1 : 0),
            BaseSequence = sequence,
        });
        for (var i = 0; i < records; i++)
            builder.Append(
                1_000 + i, key is null ? null : Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(new string('v', valueBytes)));
        var batch = builder.Build();
        RecordBatchHeader.TryRead(batch, out var header);
        return new TestAppend(origin) { Batch = batch, Header = header, Acks = acks, Timeout = TimeSpan.FromSeconds(60) };
    }
}

/// <summary>A read request; the test awaits its answer and its progress.</summary>
internal sealed class TestRead : ReadRequest
{
    private readonly TaskCompletionSource<TestRead> _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly System.Threading.Channels.Channel<long> _progress =
        System.Threading.Channels.Channel.CreateUnbounded<long>();

    public Task<TestRead> Reply => _answered.Task.WaitAsync(TimeSpan.FromSeconds(60));

    public Task<long> NextProgress => _progress.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(60));

    public bool HasProgress => _progress.Reader.Count > 0;

    protected override void Answered() => _answered.SetResult(this);

    /// <summary>Runs on the replica's thread when it reports progress.</summary>
    public Action OnProgress { get; set; } = static () => { };

    public override void Progress(long bytes)
    {
        OnProgress();
        _progress.Writer.TryWrite(bytes);
    }

    public static TestRead At(long offset, int maxBytes = 1 << 20) =>
        new() { From = new(offset), MaxBytes = maxBytes, MinOneBatch = true };
}
