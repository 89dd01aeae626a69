using ActorBroker.Appending;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Actors.Replicas;

namespace ActorBroker.Tests.Actors.Appending;

public sealed class SlowValidationTests : ReplicaTest
{
    private readonly Validator _validator = new();

    /// <summary>After MESSAGE_TOO_LARGE, the producer would split the batch and store its records again.</summary>
    [Fact]
    public async Task The_retry_of_a_stored_batch_is_acknowledged_even_if_its_validation_takes_too_long()
    {
        var schemas = new SchemaRules(default, new(SchemaValidation.Payload, default));
        await AssignAsync(Assignment() with { Rules = TopicRecordRules.Default with { Schemas = schemas } });
        await AppendAsync(sequence: 0);
        await AppendAsync(sequence: 2);

        _validator.Result = ISchemaValidator.TooSlow;
        var retry = await AppendAsync(sequence: 2);
        var next = await AppendAsync(sequence: 4);
        _validator.Result = default;
        var split = await AppendAsync(sequence: 4, records: 1);

        Assert.Equal((ErrorCode.None, 2), (retry.Error, retry.BaseOffset.Value));
        Assert.Equal(ErrorCode.MessageTooLarge, next.Error);
        Assert.Equal((ErrorCode.None, 4), (split.Error, split.BaseOffset.Value));
    }

    private Task<TestAppend> AppendAsync(int sequence, int records = 2)
    {
        var appender = TestAppender.Of(Replicas);
        appender.Schemas = _validator;
        var append = TestAppend.Of(records, producerId: 9, sequence: sequence);
        appender.Append(append, Orders0);
        return append.Reply;
    }

    private sealed class Validator : ISchemaValidator
    {
        public BatchError Result { get; set; }

        public BatchError Check(RecordBatchReader records, string topic, SchemaRules rules, out int costBytes)
        {
            costBytes = 0;
            return Result;
        }
    }
}
