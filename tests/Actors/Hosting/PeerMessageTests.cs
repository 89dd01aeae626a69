using System.Reflection;
using System.Runtime.Serialization;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Core.Queues;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Positions;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Queues;
using Akka.Serialization;

namespace ActorBroker.Tests.Actors.Hosting;

/// <summary>Brokers of two releases exchange these messages, and the controller's journal keeps the events. So each line of
/// <c>PeerMessages.txt</c> has the bytes of a message as a release has written them, and the values of its fields.</summary>
public class PeerMessageTests() : Akka.TestKit.Xunit2.TestKit(Reference.Document.Akka)
{
    private const string Golden = "tests/Actors/Hosting/PeerMessages.txt";

    private static readonly string[] Lines = File.ReadAllLines(Repository.PathOf(Golden));

    /// <summary>A new tagged field adds a value to the text of old bytes, so the file need not have all values.</summary>
    [Fact]
    public void The_bytes_of_earlier_releases_have_the_same_values_and_are_written_again_unchanged() => Assert.All(Lines, line =>
    {
        var expected = line.Split(' ', 4);
        var actual = LineOf(Read(line)).Split(' ', 4);
        Assert.Equal(expected[..3], actual[..3]);
        var rest = actual[3].Split('(', ',', ')').AsSpan();
        foreach (var field in expected[3].Split('(', ',', ')'))
        {
            Assert.True(rest.Contains(field), $"{field} is missing in {actual[3]}");
            rest = rest[(rest.IndexOf(field) + 1)..];
        }
    });

    [Fact]
    public void Each_message_has_golden_bytes()
    {
        var known = Lines.Select(Read).SelectMany(Parts).Select(part => part.GetType());
        var missing = new[] { typeof(MetadataEvent), typeof(ControllerMessages) }.SelectMany(type => type.Assembly.GetTypes())
            .Where(type => type.GetCustomAttribute<MessageAttribute>() is not null && type != typeof(VoterMeta)).Except(known)
            .Select(type => LineOf(InMessage(new Samples(seed: 1).Next(type)))).ToList();
        Assert.True(missing.Count == 0, $"Add these lines to {Golden}:\n{string.Join('\n', missing)}");
    }

    [Fact]
    public void The_tagged_fields_of_a_journal_repair_have_golden_bytes()
    {
        var from = new CandidateId(new(1), 2);
        var voter = new VoterInfo(new(3), 4, 5, IsConfirmed: true, new(6));
        var damage = new VoterDamage(new(7), new(8), new(9), new(new(new(10), new(11)), IsExact: true));
        IQuorumMessage[] messages =
        [
            new QuorumRequest.Vote(from, new(12), 13) { KnowsDamage = true },
            new QuorumRequest.Fetch(from, new(12), 13, new(14), 15) { KnowsDamage = true },
            new QuorumRequest.Append(from, new(12), 13, 5, new(14), new(10), [], new(15)) { ChecksumBefore = 16 },
            new QuorumResponse.Voted(voter, new(12), 13, new(new(10), new(14)), null) { Damage = damage },
            new QuorumResponse.Fetched(voter, new(12), 13, null, new(8), [QuorumEntry.Corrupt(new(10))]) { Damage = damage },
            new QuorumResponse.Appended(voter, new(12), 13, new(14)) { Damage = damage with { LostTail = null } },
            new QuorumResponse.Installing(voter, new(12), 13, new(14), 15) { Damage = damage },
            new QuorumResponse.Diverged(voter, new(12), 13, new(8)) { Damage = damage },
        ];
        var missing = messages.Select(LineOf).Where(line => !Lines.Any(known => known.Split(' ')[2] == line.Split(' ')[2])).ToList();
        Assert.True(missing.Count == 0, $"Add these lines to {Golden}:\n{string.Join('\n', missing)}");
    }

    [Fact]
    public void The_lagging_targets_of_a_position_reach_its_coordinator_and_return()
    {
        LaggingTarget[] lagging = [new(new(1), new(2)), new(new(3), new(4))];
        var delta = new PositionDelta(new(2), []) { Lagging = lagging };
        var update = new PositionMessages.UpdatePosition(new(OwnerKind.Exchange, "", new(5), 0), new(0, new(0), 1, delta), null);
        var read = new PositionMessages.PositionRead(default, null) { Last = new(1, new(0), "") { Lagging = lagging } };

        Assert.Equal(lagging, ((PositionMessages.UpdatePosition)Read(LineOf(update))).Update.Delta.Lagging);
        Assert.Equal(lagging, ((PositionMessages.PositionRead)Read(LineOf(read))).Last!.Lagging);
    }

    /// <summary>After an exception of another type Akka.Remote would end the association.</summary>
    [Fact]
    public void A_truncated_message_is_refused() => Assert.All(Lines.Select(line => line.Split(' ')), parts =>
        Assert.Throws<SerializationException>(() => Read($"{parts[0]} {parts[1]} {parts[2][..^2]}")));

    /// <summary>Akka finds the serializer of a received message by its identifier.</summary>
    [Fact]
    public void Each_family_has_its_own_identifier() => Assert.Distinct(
        from type in typeof(ControllerMessages).Assembly.GetTypes()
        where type.BaseType?.Name == typeof(PeerSerializer<>).Name
        select ((Serializer)Activator.CreateInstance(type, Sys)!).Identifier);

    private object Read(string line) => line.Split(' ') is [var serializer, var manifest, var bytes, ..]
        ? Sys.Serialization.Deserialize(Convert.FromHexString(bytes), int.Parse(serializer), manifest)
        : throw new InvalidDataException(line);

    private string LineOf(object message)
    {
        var serializer = (SerializerWithStringManifest)Sys.Serialization.FindSerializerFor(message);
        var bytes = Convert.ToHexStringLower(serializer.ToBinary(message));
        return $"{serializer.Identifier} {serializer.Manifest(message)} {bytes} {Samples.Show(message)}";
    }

    private static object InMessage(object part) => part switch
    {
        ControllerCommand command => new ControllerMessages.Request(1, 2, command),
        ControllerResponse answer => new ControllerMessages.Response(1, answer, 2),
        MetadataEvent change => new MetadataDelta(1, [change]),
        QueueMessage message => new QueueEnvelope(new(new(1), new(2)), new(new(3), new(4)), message),
        _ => part,
    };

    private static object[] Parts(object message) => message switch
    {
        ControllerMessages.Request request => [request, request.Command],
        ControllerMessages.Response response => [response, response.Answer],
        MetadataDelta delta => [delta, .. delta.Events],
        QueueEnvelope letter => [letter, letter.Message],
        _ => [message],
    };
}
