using ActorBroker.Protocol.Assignors;

namespace ActorBroker.Tests.Unit.Protocol.Assignors;

/// <summary>The examples in the documentation and in the unit tests of Kafka's Java assignors, with their results.</summary>
public sealed class KafkaExamplesTests
{
    private const string ThreeTopics = "p:6 q:7 r:2";
    private const string Alike = "x p,q,r rack=a; y p,q,r rack=b; z p,q,r rack=c";
    private const string Different = "x p,q,r rack=a; y p,q,r rack=b; z p,r rack=c";

    [Theory]
    [InlineData("t:3 u:3", "C0 t,u; C1 t,u", "t0 t1 u0 u1 | t2 u2")]
    [InlineData("t:3 u:2", "c1 t; c2 t,u; c3 t", "t0 | t1 u0 u1 | t2")]
    [InlineData("t:3 u:3", "consumer-a t,u instance=i2; consumer-b t,u instance=i1", "t2 u2 | t0 t1 u0 u1")]
    [InlineData("t:3 u:3", "consumer-a t,u; consumer-b t,u instance=i1", "t2 u2 | t0 t1 u0 u1")]
    [InlineData("t:5 u:4", "c1 t,u instance=i1; c2 t,u instance=i2; c3 t,u instance=i3; c4 t,u", "t0 t1 u0 | t2 u1 | t3 u2 | t4 u3")]
    public void Range(string topics, string members, string expected) => Check("range", Example.Topics(topics), members, expected);

    [Theory]
    [InlineData(ThreeTopics, 3, 3, Alike, "p0 p1 q0 q1 q2 r0 | p2 p3 q3 q4 r1 | p4 p5 q5 q6")]
    [InlineData(ThreeTopics, 3, 1, Alike, "p0 p3 q0 q3 q6 | p1 p4 q1 q4 r0 | p2 p5 q2 q5 r1")]
    [InlineData(ThreeTopics, 3, 2, Alike, "p0 p2 q0 q2 q3 r1 | p1 p3 q1 q4 r0 | p4 p5 q5 q6")]
    [InlineData(ThreeTopics, 2, 2, Alike, "p0 p1 q0 q1 q2 r0 | p2 p3 q3 q4 r1 | p4 p5 q5 q6")]
    [InlineData(ThreeTopics, 3, 1, Different, "p0 p3 q0 q2 q3 q6 | p1 p4 q1 q4 q5 r0 | p2 p5 r1")]
    [InlineData(ThreeTopics, 3, 2, Different, "p0 p2 q0 q2 q3 q5 r1 | p1 p3 q1 q4 q6 r0 | p4 p5")]
    public void Range_prefers_members_near_to_a_replica(
        string topics, int racks, int replicas, string members, string expected) =>
        Check("range", Example.Topics(topics, racks, replicas), members, expected);

    [Theory]
    [InlineData("p:5 q:5 r:5", 3, 1, Alike, "p0 p1 q0 q1 r0 r1 | p2 p3 q2 q3 r2 r3 | p4 q4 r4")]
    [InlineData("p:5 q:5 r:5", 3, 2, Different, "p2 q0 q1 q3 r2 | p0 p3 q2 q4 r0 r3 | p1 p4 r1 r4")]
    [InlineData("p:6 q:6 r:2 s:2", 2, 1, "w p,q rack=a; x p,q rack=b; y r,s rack=b; z r,s rack=a",
        "p0 p2 p4 q0 q2 q4 | p1 p3 p5 q1 q3 q5 | r1 s1 | r0 s0")]
    [InlineData("p:6 q:6 r:2 s:2", 3, 1, "w p,q,r,s rack=a; x p,q,r,s rack=b; y p,q,r,s rack=b; z p,q,r,s rack=a",
        "p0 p3 q0 q3 r0 s0 | p1 p4 q1 q4 r1 s1 | p2 q2 | p5 q5")]
    [InlineData("p:6 q:6 r:2 s:2 t:4 u:4", 3, 2, "x p,q,r,s,t,u rack=a; y p,q,r,s,t,u rack=b; z p,q,r,s,t,u rack=c",
        "p0 p2 q0 q2 r0 s0 t1 u1 | p1 p3 q1 q3 r1 s1 t2 u2 | p4 p5 q4 q5 t0 t3 u0 u3")]
    public void Range_assigns_the_same_partitions_of_topics_that_are_partitioned_alike(
        string topics, int racks, int replicas, string members, string expected) =>
        Check("range", Example.Topics(topics, racks, replicas), members, expected);

    [Theory]
    [InlineData("t:3 u:3", "C0 t,u; C1 t,u", "t0 t2 u1 | t1 u0 u2")]
    [InlineData("t:1 u:2 v:3", "C0 t; C1 t,u; C2 t,u,v", "t0 | u0 | u1 v0 v1 v2")]
    [InlineData("t:3 u:3", "C0 t,u; C1 t,u; C2 t,u", "t0 u0 | t1 u1 | t2 u2")]
    [InlineData("t:3 u:2", "c1 t; c2 t,u; c3 t", "t0 | t1 u0 u1 | t2")]
    [InlineData("t:5 u:5", "c5 t,u instance=i1; c4 t,u instance=i2; c3 t,u instance=i3", "t2 u0 u3 | t1 t4 u2 | t0 t3 u1 u4")]
    public void Round_robin(string topics, string members, string expected) =>
        Check("roundrobin", Example.Topics(topics), members, expected);

    [Theory]
    [InlineData("t:2 u:2 v:2 w:2", "C0 t,u,v,w; C1 t,u,v,w; C2 t,u,v,w", "t0 u1 w0 | t1 v0 w1 | u0 v1")]
    // As Kafka's code; its text is older.
    [InlineData("t:2 u:2 v:2 w:2", "C0 t,u,v,w owns=t0,u1,w0; C2 t,u,v,w owns=u0,v1", "t0 t1 u1 w0 | u0 v0 v1 w1")]
    [InlineData("t:1 u:2 v:3", "C0 t; C1 t,u; C2 t,u,v", "t0 | u0 u1 | v0 v1 v2")]
    [InlineData("t:1 u:2 v:3", "C1 t,u owns=u0,u1; C2 t,u,v owns=v0,v1,v2", "t0 u0 u1 | v0 v1 v2")]
    [InlineData("t:3 u:2", "c1 t; c2 t,u; c3 t", "t0 t2 | u0 u1 | t1")]
    [InlineData("t:2 u:3", "c1 t,u owns=t0,u1; c2 t,u owns=t1,u2", "t0 u0 u1 | t1 u2")]
    [InlineData("t:2 u:2", "c1 t,u owns=t0,u0; c2 t,u owns=t1,u1; c3 t,u", "t0 | t1 u1 | u0")]
    [InlineData("t:2 u:3", "c1 t,u owns=t0; c2 t,u owns=t1; c3 t,u", "t0 u1 | t1 u2 | u0")]
    [InlineData("t:3 u:4", "c1 t,u owns=t0,t2,u1,u3; c2 t,u owns=t1,u0,u2; c3 t,u; c4 t,u", "t0 u1 | t1 u0 | t2 u3 | u2")]
    [InlineData("t:3 u:4", "c3 t,u owns=t2,u3; c4 t,u owns=u2", "t0 t2 u1 u3 | t1 u0 u2")]
    [InlineData("t:4", "c1 t owns=t0,t1; c2 t owns=t2; c3 t", "t0 t1 | t2 | t3")]
    [InlineData("t:2 u:1 v:2 w:1 x:2", "c1 t,u,v,w,x; c2 t,v,x; c3 t,v,x; c4 t,u,v,w,x", "u0 v0 | t0 v1 | t1 x0 | w0 x1")]
    public void Sticky(string topics, string members, string expected) => Check("sticky", Example.Topics(topics), members, expected);

    [Theory]
    [InlineData("t:3", "c1 t owns=t0,t1; c2 t owns=t0,t2; c3 t", "t1 | t2 | t0")]
    [InlineData("t:4", "c1 t owns=t0,t1; c2 t owns=t0,t2; c3 t", "t1 t3 | t2 | t0")]
    [InlineData("t:3 u:3", "c1 t,u owns=t0,t2,u1 generation=10; c2 t,u owns=t0,t2,u1 generation=9", "t0 t2 u1 | t1 u0 u2")]
    [InlineData("t:3 u:3", "c1 t,u owns=t0,u1,t1 generation=10; c2 t,u owns=t0,u1,u2 generation=8", "t0 t1 u1 | t2 u0 u2")]
    [InlineData(
        "t:3 u:3 v:3", "c1 t,u,v owns=t0,u0,v0 generation=10; c2 t,u,v owns=t1,u1,v1 generation=9; c3 t,u,v owns=u1,v0,v2 generation=8",
        "t0 u0 v0 | t1 u1 v1 | t2 u2 v2")]
    public void Sticky_members_that_claim_the_same_partition(string topics, string members, string expected) =>
        Check("sticky", Example.Topics(topics), members, expected);

    [Theory]
    [InlineData(3, 3, Alike, "p0 p3 q0 q3 q6 | p1 p4 q1 q4 r0 | p2 p5 q2 q5 r1")]
    [InlineData(3, 1, Alike, "p0 p3 q0 q3 q6 | p1 p4 q1 q4 r0 | p2 p5 q2 q5 r1")]
    [InlineData(2, 2, Alike, "p0 p3 q0 q3 q6 | p1 p4 q1 q4 r0 | p2 p5 q2 q5 r1")]
    [InlineData(3, 1, "x p,q,r rack=a owns=p0,p1,p2,p3,p4; y p,q,r rack=b owns=p5,q0,q1,q2,q3; z p,q,r rack=c owns=q4,q5,q6,r0,r1",
        "p0 p3 q0 q3 q6 | p1 p4 q1 q4 r0 | p2 p5 q2 q5 r1")]
    [InlineData(3, 3, Different, "p5 q0 q2 q4 q6 | p3 q1 q3 q5 r0 | p0 p1 p2 p4 r1")]
    [InlineData(3, 1, Different, "p3 q0 q2 q3 q6 | p4 q1 q4 q5 r0 | p0 p1 p2 p5 r1")]
    [InlineData(3, 2, Different, "p3 q0 q2 q5 q6 | p0 q1 q3 q4 r0 | p1 p2 p4 p5 r1")]
    public void Sticky_prefers_members_near_to_a_replica(int racks, int replicas, string members, string expected) =>
        Check("sticky", Example.Topics(ThreeTopics, racks, replicas), members, expected);

    /// <summary>A partition that another member owns is left out.</summary>
    [Theory]
    [InlineData("t:3", "c1 t owns=t0,t1,t2; c2 t", "t0 t1 | ")]
    [InlineData("t:3", "c1 t owns=t0,t1; c2 t", "t0 t1 | t2")]
    [InlineData("t:3", "c1 t owns=t0,t1; c2 t owns=t0,t2; c3 t", "t1 | t2 | ")]
    [InlineData("t:4", "c1 t owns=t0,t1; c2 t owns=t0,t2; c3 t", "t1 t3 | t2 | ")]
    [InlineData("t:3 u:4", "c1 t,u owns=t0,t2,u1,u3; c2 t,u owns=t1,u0,u2; c3 t,u; c4 t,u", "t0 u1 | t1 u0 |  | ")]
    public void Cooperative_sticky(string topics, string members, string expected) =>
        Check("cooperative-sticky", Example.Topics(topics), members, expected);

    [Theory]
    [InlineData(
        "x p,q,r rack=a owns=p0,p1,p2,p3,p4; y p,q,r rack=b owns=p5,q0,q1,q2,q3; z p,q,r rack=c owns=q4,q5,q6,r0,r1", "p0 p3 | q1 | q5 r1")]
    [InlineData("x p,q,r rack=a owns=p0,p1,p2,p3,p4; y p,q,r rack=b owns=p5,q0,q1,q2,q3; z p,r rack=c owns=q4,q5,q6,r0,r1", "p3 | q1 | r1")]
    [InlineData("x p,q,r rack=a owns=p3; y p,q,r rack=b owns=q1; z p,r rack=c owns=r1", "p3 q0 q2 q3 q6 | p4 q1 q4 q5 r0 | p0 p1 p2 p5 r1")]
    public void Cooperative_sticky_members_revoke_partitions_on_other_racks(string members, string expected) =>
        Check("cooperative-sticky", Example.Topics(ThreeTopics, racks: 3, replicas: 1), members, expected);

    private static void Check(string assignor, AssignableTopic[] topics, string members, string expected)
    {
        var subscriptions = Example.Members(members);
        Assert.Equal(expected, Example.Text(AssignorList.Find(assignor)!.Assign(topics, subscriptions)));
        subscriptions.Reverse();
        Assert.Equal(expected, Example.Text(AssignorList.Find(assignor)!.Assign(topics.Reverse().ToArray(), subscriptions)));
    }
}
