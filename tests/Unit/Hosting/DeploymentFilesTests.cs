using System.Text.RegularExpressions;

namespace ActorBroker.Tests.Unit.Hosting;

/// <summary>The files for Kubernetes and Docker Compose are safe as they are shipped.</summary>
public sealed partial class DeploymentFilesTests
{
    private static readonly string Compose = Read("compose.yaml");

    [Fact]
    public void On_kubernetes_only_brokers_reach_the_ports_of_the_cluster()
    {
        var rules = Kind("NetworkPolicy").Split("- from:");
        Assert.Matches(@"podSelector:\s+matchLabels: \{ app: actorbroker \}\s+policyTypes: \[Ingress\]\s+ingress:\s+$", rules[0]);
        Assert.All(rules[1..], rule => Assert.Contains("ports:", rule, StringComparison.Ordinal));
        var ofBrokers = Assert.Single(rules[1..], rule => rule.Contains("4053", StringComparison.Ordinal));
        Assert.Matches(@"^\s+- podSelector: \{ matchLabels: \{ app: actorbroker \} \}\s+ports:", ofBrokers);
    }

    [Theory]
    [InlineData("runAsNonRoot: true")]
    [InlineData("seccompProfile: { type: RuntimeDefault }")]
    [InlineData("allowPrivilegeEscalation: false")]
    [InlineData("capabilities: { drop: [ALL] }")]
    [InlineData("limits: { memory: ")]
    public void The_pods_have_a_memory_limit_and_what_the_restricted_standard_demands(string setting) =>
        Assert.Contains(setting, Kind("StatefulSet"), StringComparison.Ordinal);

    [Fact]
    public void The_pods_have_nothing_that_the_restricted_standard_forbids() =>
        Assert.DoesNotMatch(@"\bhost[A-Z]|privileged|\badd:|procMount|sysctls|Unconfined|runAsUser: 0", Kind("StatefulSet"));

    [Fact]
    public void With_compose_the_port_of_the_cluster_is_only_on_a_network_of_the_brokers()
    {
        Assert.Contains("\n  cluster: { internal: true }", Compose, StringComparison.Ordinal);
        Assert.Equal(3, Regex.Count(Compose, @"ACTORBROKER_HOSTNAME: (\S+)\n(?:.*\n){1,4}?.*cluster: \{ aliases: \[\1\] \}"));
        Assert.DoesNotMatch("ports:.*4053", Compose);
    }

    [Theory]
    [InlineData("mem_limit: ")]
    [InlineData("cap_drop: [ALL]")]
    [InlineData("no-new-privileges")]
    public void The_containers_of_compose_have_limits(string setting) => Assert.Contains(setting, Compose, StringComparison.Ordinal);

    private static string Kind(string kind) =>
        Read($"helm/templates/{kind.ToLowerInvariant()}.yaml").Replace("{{ .Release.Name }}", "actorbroker", StringComparison.Ordinal);

    private static string Read(string file) => Comment().Replace(File.ReadAllText(Repository.PathOf("ops", file)), "");

    [GeneratedRegex(" *#.*")]
    private static partial Regex Comment();
}
