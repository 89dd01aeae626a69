using ActorBroker.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Metadata;

public sealed class MetadataCacheTests
{
    [Fact]
    public void Only_another_controller_counts_as_a_change()
    {
        var metadata = new MetadataCache();
        foreach (var controller in new[] { 1, 1, -1, 1, 2, -1, 1 }) metadata.Controller = new BrokerId(controller);
        Assert.Equal(2, metadata.ControllerChanges);
    }
}
