using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using static Google.Protobuf.WireFormat;

namespace ActorBroker.Tests.Schemas.Protobuf;

/// <summary>Writes and reads messages with Google.Protobuf's descriptors and coded streams. That library has no dynamic messages.</summary>
internal static class GoogleCodec
{
    private const int MaxDepth = 3;

    /// <summary>Returns a random message, and the JSON that it should decode to.</summary>
    public static (ByteString Bytes, JsonObject Json) WriteRandom(MessageDescriptor message, Random random, int depth = 0)
    {
        var json = new JsonObject();
        var oneofs = new HashSet<OneofDescriptor>();
        var bytes = Write(output =>
        {
            foreach (var field in message.Fields.InFieldNumberOrder())
            {
                var count = field.FieldType == FieldType.Message && depth >= MaxDepth ? 0 : random.Next(3);
                if (field.IsMap) json[field.Name] = WriteMap(field, count, output, random, depth);
                else if (field.IsRepeated) json[field.Name] = WriteList(field, count, output, random, depth);
                else if (!field.HasPresence) json[field.Name] = WriteUnlessDefault(field, output, random);
                else if (field.IsRequired || (count > 0 && (field.RealContainingOneof is not { } oneof || oneofs.Add(oneof))))
                    json[field.Name] = WriteField(field, output, random, depth);
            }
        });
        return (bytes, json);
    }

    /// <summary>Fails if the reader would throw, or would lose the value of a field that it knows.</summary>
    public static void Read(MessageDescriptor message, ByteString bytes)
    {
        using var input = new CodedInputStream(bytes.ToByteArray());
        var present = new HashSet<FieldDescriptor>();
        while (input.ReadTag() is not 0 and var tag)
        {
            if (message.FindFieldByNumber(GetTagFieldNumber(tag)) is not { } field)
            {
                input.SkipLastField();
            }
            else if (field.IsRepeated && GetTagWireType(tag) == WireType.LengthDelimited && WireTypeOf(field) != WireType.LengthDelimited)
            {
                using var packed = new CodedInputStream(input.ReadBytes().ToByteArray());
                while (!packed.IsAtEnd) ReadValue(field, packed);
            }
            else
            {
                Assert.Equal(WireTypeOf(field), GetTagWireType(tag));
                if (ReadValue(field, input)) present.Add(field);
            }
        }
        Assert.All(message.Fields.InFieldNumberOrder().Where(field => field.IsRequired), field => Assert.Contains(field, present));
        Assert.All(message.Oneofs, oneof => Assert.InRange(oneof.Fields.Count(present.Contains), 0, 1));
    }

    /// <returns>False for an undeclared value of a required enum, which proto2 treats as missing.</returns>
    private static bool ReadValue(FieldDescriptor field, CodedInputStream input)
    {
        switch (WireTypeOf(field))
        {
            case WireType.Varint when field is { FieldType: FieldType.Enum, IsRequired: true }:
                return field.EnumType.FindValueByNumber(input.ReadEnum()) is not null;
            case WireType.LengthDelimited when field.FieldType == FieldType.Message: Read(field.MessageType, input.ReadBytes()); break;
            case WireType.LengthDelimited when field.FieldType == FieldType.String: input.ReadString(); break;
            case WireType.LengthDelimited: input.ReadBytes(); break;
            case WireType.Fixed32: input.ReadFixed32(); break;
            case WireType.Fixed64: input.ReadFixed64(); break;
            default: input.ReadUInt64(); break;
        }
        return true;
    }

    private static JsonObject WriteMap(FieldDescriptor field, int count, CodedOutputStream output, Random random, int depth)
    {
        var map = new JsonObject();
        foreach (var key in Enumerable.Range(0, count).Select(i => $"key{i}"))
        {
            output.WriteTag(field.FieldNumber, WireType.LengthDelimited);
            output.WriteBytes(Write(entry =>
            {
                entry.WriteTag(1, WireType.LengthDelimited);
                entry.WriteString(key);
                map[key] = WriteField(field.MessageType.FindFieldByNumber(2), entry, random, depth);
            }));
        }
        return map;
    }

    private static JsonArray WriteList(FieldDescriptor field, int count, CodedOutputStream output, Random random, int depth)
    {
        var list = new JsonArray();
        if (count == 0 || WireTypeOf(field) == WireType.LengthDelimited || !field.IsPacked)
        {
            while (list.Count < count) list.Add(WriteField(field, output, random, depth));
            return list;
        }
        output.WriteTag(field.FieldNumber, WireType.LengthDelimited);
        output.WriteBytes(Write(packed =>
        {
            while (list.Count < count) list.Add(WriteValue(field, packed, random, depth));
        }));
        return list;
    }

    private static JsonNode WriteUnlessDefault(FieldDescriptor field, CodedOutputStream output, Random random)
    {
        var seed = random.Next();
        JsonNode? json = null;
        var bytes = Write(scratch => json = WriteValue(field, scratch, new Random(seed), depth: 0));
        return bytes.All(value => value == 0) ? json! : WriteField(field, output, new Random(seed), depth: 0);
    }

    private static JsonNode WriteField(FieldDescriptor field, CodedOutputStream output, Random random, int depth)
    {
        output.WriteTag(field.FieldNumber, WireTypeOf(field));
        return WriteValue(field, output, random, depth);
    }

    private static JsonNode WriteValue(FieldDescriptor field, CodedOutputStream output, Random random, int depth)
    {
        var number = random.GetItems([0, 1, -1, int.MinValue, long.MinValue, long.MaxValue, random.NextInt64()], 1)[0];
        var text = random.GetItems<string>(["", "a", "é😀\"\n"], 1)[0];
        switch (field.FieldType)
        {
            case FieldType.Message:
                var (bytes, json) = WriteRandom(field.MessageType, random, depth + 1);
                output.WriteBytes(bytes);
                return json;
            case FieldType.Enum:
                var value = field.EnumType.Values[random.Next(field.EnumType.Values.Count)];
                output.WriteEnum(value.Number);
                return value.Name;
            case FieldType.Bytes:
                // Protobuf and Confluent allow changing bytes to string on the condition that the bytes are UTF-8.
                return Put(output.WriteBytes, ByteString.CopyFromUtf8(text)).ToBase64();
        }
        return field.FieldType switch
        {
            FieldType.String => (JsonNode)Put(output.WriteString, text),
            FieldType.Bool => Put(output.WriteBool, number > 0),
            FieldType.Float => Put(output.WriteFloat, number / 7f),
            FieldType.Double => Put(output.WriteDouble, number / 7d),
            FieldType.Int32 => Put(output.WriteInt32, (int)number),
            FieldType.SInt32 => Put(output.WriteSInt32, (int)number),
            FieldType.SFixed32 => Put(output.WriteSFixed32, (int)number),
            FieldType.UInt32 => Put(output.WriteUInt32, (uint)number),
            FieldType.Fixed32 => Put(output.WriteFixed32, (uint)number),
            FieldType.Int64 => Put(output.WriteInt64, number),
            FieldType.SInt64 => Put(output.WriteSInt64, number),
            FieldType.SFixed64 => Put(output.WriteSFixed64, number),
            FieldType.UInt64 => Put(output.WriteUInt64, (ulong)number),
            _ => Put(output.WriteFixed64, (ulong)number),
        };
    }

    private static T Put<T>(Action<T> write, T value)
    {
        write(value);
        return value;
    }

    private static ByteString Write(Action<CodedOutputStream> write)
    {
        var stream = new MemoryStream();
        using (var output = new CodedOutputStream(stream, bufferSize: 64)) write(output);
        return ByteString.CopyFrom(stream.ToArray());
    }

    private static WireType WireTypeOf(FieldDescriptor field) => field.FieldType switch
    {
        FieldType.Float or FieldType.Fixed32 or FieldType.SFixed32 => WireType.Fixed32,
        FieldType.Double or FieldType.Fixed64 or FieldType.SFixed64 => WireType.Fixed64,
        FieldType.String or FieldType.Bytes or FieldType.Message => WireType.LengthDelimited,
        _ => WireType.Varint,
    };
}
