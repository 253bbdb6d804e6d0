using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Daemon.Envoy.Schema;

/// <summary>Encodes one message from proto3 JSON. Fields are sorted by number, and maps by key.</summary>
internal sealed partial class ProtoEncoder
{
    private const string TypedStruct = "xds.type.v3.TypedStruct";

    private readonly ProtobufWriter _writer = new();

    /// <summary>The location of the current value: member names, and list indexes where the name is null.</summary>
    private readonly List<(string? Name, int Index)> _path = [];

    /// <summary>A stack of the members of the messages that are being written.</summary>
    private readonly List<(ProtoField Field, JsonNode Value)> _members = [];

    public static byte[] Encode(ProtoType type, JsonObject json)
    {
        var encoder = new ProtoEncoder();
        encoder._path.Add((type.Name[(type.Name.LastIndexOf('.') + 1)..], 0));
        encoder.WriteFields(type, json, isAny: false);
        return encoder._writer.Written.ToArray();
    }

    private void WriteFields(ProtoType type, JsonObject json, bool isAny)
    {
        int start = _members.Count;
        for (int i = 0; i < json.Count; i++)
        {
            (string name, JsonNode? value) = json.GetAt(i);
            if (value is null || (isAny && name == ProtoJson.TypeKey)) continue;
            InsertMember(start, type.FindField(name) ?? throw Error($"unknown field {GoText.Quote(name)} in {type.Name}"), value);
        }

        for (int i = start; i < _members.Count; i++)
        {
            (ProtoField field, JsonNode value) = _members[i];
            _path.Add((field.Name, 0));
            if (field.IsList) WriteList(field, value as JsonArray ?? throw Error("expected a list"));
            else if (field.MapKey is { } key) WriteMap(field, key, AsObject(value));
            else WriteValue(field.Number, field, value, keepDefault: field.Oneof is not null);
            Leave();
        }

        _members.RemoveRange(start, _members.Count - start);
    }

    private void InsertMember(int start, ProtoField field, JsonNode value)
    {
        int position = start;
        for (int i = start; i < _members.Count; i++)
        {
            ProtoField other = _members[i].Field;
            if (other == field) throw Error($"field {field.Name} is set twice");
            if (field.Oneof is not null && other.Oneof == field.Oneof) throw Error($"only one of {other.Name} and {field.Name} may be set");
            if (other.Number < field.Number) position++;
        }

        _members.Insert(position, (field, value));
    }

    private void WriteList(ProtoField field, JsonArray items)
    {
        for (int i = 0; i < items.Count; i++)
        {
            _path.Add((null, i));
            WriteValue(field.Number, field, items[i], keepDefault: true);
            Leave();
        }
    }

    private void WriteMap(ProtoField field, ProtoField keyField, JsonObject entries)
    {
        foreach ((string key, JsonNode? value) in entries.OrderBy(static entry => entry.Key, StringComparer.Ordinal))
        {
            _path.Add((key, 0));
            int entry = _writer.Begin(field.Number);
            WriteValue(1, keyField, key, keepDefault: true);
            WriteValue(2, field, value, keepDefault: true);
            _writer.End(entry);
            Leave();
        }
    }

    private void WriteValue(int number, ProtoField field, JsonNode? value, bool keepDefault)
    {
        if (field.Type is not { EnumValues: null } message)
        {
            WriteScalar(number, field, value, keepDefault);
            return;
        }

        int start = _writer.Begin(number);
        WriteMessage(message, value);
        _writer.End(start);
    }

    private void WriteMessage(ProtoType type, JsonNode? value)
    {
        switch (type.Name)
        {
            case ProtoType.Any:
                WriteAny(AsObject(value));
                break;
            case "google.protobuf.Duration":
                // Go's units are accepted, as in Consul.
                if (!GoDuration.TryParse(AsText(value), out long nanoseconds, out string error)) throw Error(error);
                _writer.WriteInt64(1, nanoseconds / GoDuration.Second);
                _writer.WriteInt64(2, nanoseconds % GoDuration.Second);
                break;
            case "google.protobuf.Struct":
                WriteMap(type.Fields[0], type.Fields[0].MapKey!, AsObject(value));
                break;
            case "google.protobuf.ListValue":
                WriteList(type.Fields[0], value as JsonArray ?? throw Error("expected a list"));
                break;
            case "google.protobuf.Value":
                ProtoField kind = type.Fields[GetValueFieldNumber(value) - 1];
                WriteValue(kind.Number, kind, value ?? 0, keepDefault: true);
                break;
            default:
                if (type.IsWrapper) WriteScalar(1, type.Fields[0], value, keepDefault: false);
                else WriteFields(type, AsObject(value), isAny: false);
                break;
        }
    }

    private static int GetValueFieldNumber(JsonNode? value) => value?.GetValueKind() switch
    {
        JsonValueKind.Number => 2,
        JsonValueKind.String => 3,
        JsonValueKind.True or JsonValueKind.False => 4,
        JsonValueKind.Object => 5,
        JsonValueKind.Array => 6,
        _ => 1,
    };

    private void WriteAny(JsonObject json)
    {
        string name = ProtoJson.GetMessageName(json) ?? throw Error($"{ProtoJson.TypeKey} is missing");
        if (ProtoType.Find(name) is not { EnumValues: null } type)
        {
            WriteAny(ToTypedStruct(name, json));
            return;
        }

        _writer.WriteText(1, ResourceType.UrlPrefix + name);
        int start = _writer.Begin(2);
        if (type.IsWellKnown) WriteMessage(type, json["value"]);
        else WriteFields(type, json, isAny: true);
        _writer.End(start);
    }

    /// <summary>Wraps a message that the schema lacks. Envoy converts a <c>TypedStruct</c> to the type that it names.</summary>
    private JsonObject ToTypedStruct(string name, JsonObject json)
    {
        if (name.StartsWith("envoy.", StringComparison.Ordinal) && name.Contains(".v2", StringComparison.Ordinal))
            throw Error($"{name} belongs to Envoy's v2 API, which is not supported; use the v3 type");
        var fields = (JsonObject)json.DeepClone();
        fields.Remove(ProtoJson.TypeKey);
        return ProtoJson.Any(TypedStruct, new() { ["type_url"] = ResourceType.UrlPrefix + name, ["value"] = fields });
    }

    private JsonObject AsObject(JsonNode? value) => value as JsonObject ?? throw Error("expected an object");

    private void Leave() => _path.RemoveAt(_path.Count - 1);

    private ResourceException Error(string problem) =>
        new($"{string.Concat(_path.Select(static step => step.Name is null ? $"[{step.Index}]" : $".{step.Name}"))[1..]}: {problem}");
}
