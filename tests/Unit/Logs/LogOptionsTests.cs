using ActorBroker.Hosting.Options;

namespace ActorBroker.Tests.Unit.Logs;

public sealed class LogOptionsTests
{
    [Theory]
    [InlineData("log.retention.check.interval.ms")]
    [InlineData("log.flush.scheduler.interval.ms")]
    [InlineData("producer.id.expiration.check.interval.ms")]
    public void The_maintenance_of_logs_has_the_shortest_interval_of_its_tasks(string key) => Assert.Equal(
        TimeSpan.FromMilliseconds(500),
        OptionsLoader.Load(null, new Dictionary<string, string?> { [key] = "500" }).Logs.MaintenanceInterval);
}
