using ActorBroker.Client;
using ActorBroker.Client.Admin.Applications;
using ActorBroker.Protocol;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Lists the rights of a step, because the broker's refusal often names neither the resource nor the right.</summary>
internal static class StepRights
{
    /// <returns>An exception that lists the rights, or null if the error is not caused by a missing right.</returns>
    public static KafkaException? Explain(Step step, Exception? error) => error switch
    {
        null => null,
        KafkaException explained when explained.Data.Contains(nameof(StepRights)) => explained,
        KafkaException
        {
            Code: ErrorCode.TopicAuthorizationFailed or ErrorCode.GroupAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed,
        } refused => new(
            refused.Code,
            $"The step {step.Name} lacks a right. It needs Read for {string.Join(" and ", step.Inputs.Select(input => input.Topic))}; "
            + (step.HasNextStep ? $"DescribeConfigs for {step.Output}; " : "")
            + $"Read, Write and DescribeConfigs for {step.Changelog} and {ApplicationNames.Metadata(step.Topology.ApplicationId)}; "
            + $"Write for {step.Output}, {step.Topology.LateTopic} and any dead-letter topic; Create for those that are missing; "
            + $"Read for the group {step.Group}; and Write for the transactional ids that begin with {step.Topology.ApplicationId}-.",
            refused)
        {
            Data = { [nameof(StepRights)] = step.Name },
        },
        _ => Explain(step, error.InnerException),
    };
}
