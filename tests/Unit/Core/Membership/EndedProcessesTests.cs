using ActorBroker.Core.Membership;

namespace ActorBroker.Tests.Unit.Core.Membership;

public class EndedProcessesTests
{
    [Fact]
    public void A_port_is_tried_until_it_refuses_or_the_suspicion_is_over()
    {
        var processes = new EndedProcesses<string>();
        var suspicion = EndedProcesses<string>.Suspicion;
        processes.Suspect("a", TimeSpan.Zero);
        processes.Suspect("b", TimeSpan.Zero);
        processes.Refused("a");
        Assert.Equal(["b"], processes.Suspects(suspicion / 2));
        Assert.Empty(processes.Suspects(suspicion));
    }
}
