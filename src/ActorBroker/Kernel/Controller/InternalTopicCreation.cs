using ActorBroker.Configuration;
using ActorBroker.Core.Controller;
using ActorBroker.Metadata;

namespace ActorBroker.Controller;

/// <summary>Creates the internal topics when a client first needs them.</summary>
internal sealed class InternalTopicCreation(MetadataCache metadata, IController controller, TopicIds ids, BrokerOptions options)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>Tries to create the topic. Afterwards the caller checks in the metadata whether the topic exists.</summary>
    public async ValueTask EnsureAsync(string name)
    {
        if (metadata.Current.Topic(name) is not null) return;
        var topic = InternalTopics.Auto(name, ids.Next(), options, Placement.UsableBrokers(metadata.Current));
        try
        {
            await controller.AskAsync(new ControllerCommand.CreateTopics([topic]), Timeout).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The client gets CoordinatorNotAvailable and tries again.
        }
    }
}
