using ActorBroker.Client;
using ActorBroker.Client.Admin.Applications;
using ActorBroker.Protocol;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Lists the permissions of a step, because the broker's refusal often names neither the resource nor the permission.</summary>
internal static class StepPermissions
{
    /// <returns>An exception that lists the permissions, or null if the error is not caused by a missing permission.</returns>
    public static KafkaException? Explain(Step step, Exception? error) => error switch
    {
        null => null,
        KafkaException explained when explained.Data.Contains(nameof(StepPermissions)) => explained,
        KafkaException
        {
            Code: ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed,
        } refused => new(
            refused.Code,
            $"Step '{step.Name}' is missing a permission. It requires Read on "
            + $"{string.Join(" and ", step.Inputs.Select(input => input.Topic))}; "
            + (step.HasNextStep ? $"DescribeConfigs on {step.Output}; " : "")
            + $"Read, Write and DescribeConfigs on {step.Changelog} and {ApplicationNames.Metadata(step.Topology.ApplicationId)}; Write on "
            + $"{step.Output}, {step.Topology.LateTopic} and any dead-letter topic; Create on any of these topics that don't exist yet; "
            + $"Read on group {step.Group}; and Write on transactional IDs prefixed with '{step.Topology.ApplicationId}-'.",
            refused)
        {
            Data = { [nameof(StepPermissions)] = step.Name },
        },
        _ => Explain(step, error.InnerException),
    };
}
