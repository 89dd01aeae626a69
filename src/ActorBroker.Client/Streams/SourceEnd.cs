using Akka.Streams;
using Akka.Streams.Stage;

namespace ActorBroker.Client.Streams;

/// <summary>Passes records on, and reports to their source why the stream cancels it. After <c>Take</c> the last records are still on their
/// way, so the consumer must stay in its group. After a failure it leaves at once.</summary>
internal sealed class SourceEnd<T> : GraphStage<FlowShape<CommittableRecord<T>, CommittableRecord<T>>>
{
    public override FlowShape<CommittableRecord<T>, CommittableRecord<T>> Shape { get; } =
        new(new Inlet<CommittableRecord<T>>("SourceEnd.in"), new Outlet<CommittableRecord<T>>("SourceEnd.out"));

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(Shape);

    private sealed class Logic : InAndOutGraphStageLogic
    {
        private readonly FlowShape<CommittableRecord<T>, CommittableRecord<T>> _shape;
        private OpenRecords? _source;

        public Logic(FlowShape<CommittableRecord<T>, CommittableRecord<T>> shape) : base(shape)
        {
            _shape = shape;
            SetHandlers(shape.Inlet, shape.Outlet, this);
        }

        public override void OnPush()
        {
            var record = Grab(_shape.Inlet);
            _source = record.Claim.Origin.Source;
            Push(_shape.Outlet, record);
        }

        public override void OnPull() => Pull(_shape.Inlet);

        public override void OnDownstreamFinish(Exception cause)
        {
            _source?.ExpectsResults = cause is SubscriptionWithCancelException.NonFailureCancellation;
            CancelStage(cause);
        }
    }
}
