using System.Text;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Scheduling;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Unit.Core.Scheduling;

public class DueTimeTests
{
    private const long Now = 1_800_000_000_000;
    private const long Default = Now + 5000;

    [Theory]
    [InlineData(DeliveryHeaders.At, "1800000000001", Now + 1)]
    [InlineData(DeliveryHeaders.At, "1799999999999", 0)]
    [InlineData(DeliveryHeaders.At, "0", 0)]
    [InlineData(DeliveryHeaders.After, "1", Now + 1)]
    [InlineData(DeliveryHeaders.After, "0", 0)]
    [InlineData(DeliveryHeaders.After, "31622400000", Now + ScheduledTopic.LongestDelayMs)]
    [InlineData("ab-deliver-other", "x", Default)]
    public void The_header_decides_when_a_record_is_due(string header, string value, long dueMs) =>
        Assert.Equal(new DueTime(dueMs), Of((header, value)));

    [Theory]
    [InlineData(DeliveryHeaders.After, "31622400001", ErrorCode.InvalidTimestamp)]
    [InlineData(DeliveryHeaders.After, "9223372036854775807", ErrorCode.InvalidTimestamp)]
    [InlineData(DeliveryHeaders.At, "4955673600000", ErrorCode.InvalidTimestamp)]
    [InlineData(DeliveryHeaders.After, "-1", ErrorCode.InvalidRecord)]
    [InlineData(DeliveryHeaders.After, "5s", ErrorCode.InvalidRecord)]
    [InlineData(DeliveryHeaders.After, "99999999999999999999", ErrorCode.InvalidRecord)]
    [InlineData(DeliveryHeaders.At, "", ErrorCode.InvalidRecord)]
    [InlineData(DeliveryHeaders.At, "2027-01-01", ErrorCode.InvalidRecord)]
    public void A_time_that_is_malformed_or_too_late_is_refused(string header, string value, ErrorCode error)
    {
        var due = Of((header, value));
        Assert.Equal(error, due.Error);
        Assert.NotNull(due.Problem);
    }

    [Fact]
    public void A_record_has_one_time() =>
        Assert.Equal(ErrorCode.InvalidRecord, Of((DeliveryHeaders.At, "1"), (DeliveryHeaders.After, "1")).Error);

    [Fact]
    public void Only_a_record_with_a_key_cancels()
    {
        Assert.Equal(new DueTime(0, Cancels: true), Of((DeliveryHeaders.Cancel, "")));
        Assert.Equal(ErrorCode.InvalidRecord, Of(key: null, (DeliveryHeaders.Cancel, "")).Error);
        Assert.Equal(ErrorCode.InvalidRecord, Of((DeliveryHeaders.Cancel, ""), (DeliveryHeaders.At, "1")).Error);
    }

    private static DueTime Of(params (string Key, string Value)[] headers) => Of("k", headers);

    private static DueTime Of(string? key, params (string Key, string Value)[] headers)
    {
        using var builder = new RecordBatchBuilder();
        RecordHeader[] given = [.. headers.Select(header => new RecordHeader(header.Key, Encoding.UTF8.GetBytes(header.Value)))];
        builder.Append(0, key is null ? OptionalBytes.Null : Encoding.UTF8.GetBytes(key), "v"u8.ToArray(), given);
        using var records = RecordBatchReader.Open(builder.Build(), int.MaxValue);
        foreach (var record in records) return DueTime.Of(record, Now, Default);
        throw new InvalidOperationException("The batch is empty.");
    }
}
