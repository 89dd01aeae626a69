using System.Text.Json;
using Akka.Actor;
using Akka.Serialization;

namespace Accounts;

/// <summary>Writes plain JSON, which a Kafka client in any language can read. The type's name is in the header
/// <c>akka-manifest</c>.</summary>
public sealed class JsonMessages(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private static readonly Dictionary<string, Type> Types =
        new[] { typeof(Deposit), typeof(GetBalance), typeof(Balance), typeof(Deposited), typeof(AccountState) }
            .ToDictionary(type => type.Name);

    public override int Identifier => 1001;

    public override string Manifest(object o) => o.GetType().Name;

    public override byte[] ToBinary(object obj) => JsonSerializer.SerializeToUtf8Bytes(obj, obj.GetType());

    public override object FromBinary(byte[] bytes, string manifest) => JsonSerializer.Deserialize(bytes, Types[manifest])!;
}
