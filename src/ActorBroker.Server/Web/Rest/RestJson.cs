using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Server.Registry;

namespace ActorBroker.Server.Web.Rest;

/// <summary>JSON of the REST API, generated at build time: names in camel case, without fields that are null.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RecordJson))]
[JsonSerializable(typeof(StoredRecord))]
[JsonSerializable(typeof(StoredRecord[]))]
[JsonSerializable(typeof(RecordPage))]
[JsonSerializable(typeof(Acknowledgement[]))]
[JsonSerializable(typeof(BrokerView[]))]
[JsonSerializable(typeof(TopicView))]
[JsonSerializable(typeof(string[]))]
[JsonSerializable(typeof(int[]))]
[JsonSerializable(typeof(GroupView))]
[JsonSerializable(typeof(RegisteredBroker))]
[JsonSerializable(typeof(RegisteredTopic))]
[JsonSerializable(typeof(RegisteredPartition))]
[JsonSerializable(typeof(JsonElement))]
internal sealed partial class RestJson : JsonSerializerContext;
