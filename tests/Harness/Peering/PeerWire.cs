using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Consul.Fast.Tests.Harness;

/// <summary>Converts the protobuf messages of Consul 1.16's peering stream to and from JSON. It shares no code with the agent.</summary>
internal static class PeerWire
{
    public const string TypePrefix = "type.googleapis.com/hashicorp.consul.internal.";
    public const string Service = TypePrefix + "peerstream.ExportedService", ServiceList = TypePrefix + "peerstream.ExportedServiceList";
    public const string Bundle = TypePrefix + "peering.PeeringTrustBundle", Addresses = TypePrefix + "peering.PeeringServerAddresses";
    public const string ExchangeMethod = MethodPrefix + "ExchangeSecret", StreamMethod = MethodPrefix + "StreamResources";

    private const string MethodPrefix = "/hashicorp.consul.internal.peerstream.PeerStreamService/";

    /// <summary>Each field is <c>number name type</c>. <c>*T</c> is a list, <c>%T</c> a map, and <c>bytes</c> is hexadecimal.</summary>
    private static readonly Dictionary<string, Field[]> s_types = new()
    {
        ["Message"] = Parse("1 Open Open, 2 Request Request, 3 Response Response, 4 Terminated Empty, 5 Heartbeat Empty"),
        ["Empty"] = [],
        ["Open"] = Parse("1 PeerID string, 2 StreamSecretID string, 3 Remote Remote"),
        ["Request"] = Parse("1 PeerID string, 2 ResponseNonce string, 3 ResourceURL string, 5 Error Status"),
        ["Response"] = Parse("1 Nonce string, 2 ResourceURL string, 3 ResourceID string, 4 Resource Any, 5 Operation int"),
        ["Any"] = Parse("1 TypeURL string, 2 Value bytes"),
        ["Status"] = Parse("1 Code int, 2 Message string, 3 Details *Any"),
        ["LeaderAddress"] = Parse("1 Address string"),
        ["ExchangeSecretRequest"] = Parse("1 PeerID string, 2 EstablishmentSecret string"),
        ["ExchangeSecretResponse"] = Parse("1 StreamSecret string"),
        ["Remote"] = Parse("1 Partition string, 2 Datacenter string"),
        ["ExportedServiceList"] = Parse("1 Services *string"),
        ["ExportedService"] = Parse("1 Nodes *Instance"),
        ["PeeringServerAddresses"] = Parse("1 Addresses *string"),
        ["PeeringTrustBundle"] = Parse("1 TrustDomain string, 2 PeerName string, 4 RootPEMs *string"),
        ["Instance"] = Parse("1 Node Node, 2 Service Service, 3 Checks *Check"),
        ["Node"] = Parse(
            "1 ID string, 2 Node string, 3 Address string, 4 Datacenter string, 5 TaggedAddresses %string, 6 Meta %string, "
            + "9 PeerName string"),
        ["Service"] = Parse(
            "1 Kind string, 2 ID string, 3 Service string, 4 Tags *string, 5 Address string, 6 Meta %string, 7 Port int, "
            + "8 Weights Weights, 11 Proxy Proxy, 12 Connect Connect, 15 TaggedAddresses %Address, 16 EnterpriseMeta Empty, "
            + "18 PeerName string"),
        ["Check"] = Parse(
            "1 Node string, 2 CheckID string, 3 Name string, 4 Status string, 6 Output string, 7 ServiceID string, 8 ServiceName string, "
            + "13 EnterpriseMeta Empty, 17 PeerName string"),
        ["Proxy"] = Parse("1 DestinationServiceName string, 2 DestinationServiceID string"),
        ["Connect"] = Parse("1 Native int, 4 PeerMeta PeerMeta"),
        ["PeerMeta"] = Parse("1 SNI *string, 2 SpiffeID *string, 3 Protocol string"),
        ["Weights"] = Parse("1 Passing int, 2 Warning int"),
        ["Address"] = Parse("1 Address string, 2 Port int"),
    };

    /// <param name="message">An object whose properties are the fields. Null properties are omitted.</param>
    public static byte[] Encode(string type, object message)
    {
        JsonObject json = JsonSerializer.SerializeToNode(message)!.AsObject();
        Assert.Empty(json.Select(static member => member.Key).Except(s_types[type].Select(static field => field.Name)));
        if (type == "Any" && json["Value"] is JsonObject inner) json["Value"] = Convert.ToHexString(Encode(GetInnerType(json), inner));
        IEnumerable<Field> present = s_types[type].Where(field => json[field.Name] is not null);
        return [.. present.SelectMany(field => EncodeField(field.Number, field.Type, json[field.Name]!))];
    }

    /// <summary>Decodes a message, including the value of an <c>Any</c>. An unknown field appears under its number.</summary>
    public static JsonObject Decode(string type, byte[] message)
    {
        var json = new JsonObject();
        foreach ((int number, byte[] value) in Proto.Fields(message))
        {
            (_, string name, string fieldType) = Array.Find(s_types[type], field => field.Number == number) ?? new(0, $"{number}", "bytes");
            JsonNode item = DecodeValue(fieldType.TrimStart('*', '%'), fieldType[0] == '%' ? FindValue(value) : value);
            if (fieldType[0] == '*') (json[name] ??= new JsonArray()).AsArray().Add(item);
            else if (fieldType[0] == '%') (json[name] ??= new JsonObject())[Proto.Text(value, 1)] = item;
            else json[name] = item;
        }

        if (type == "Any") json["Value"] = Decode(GetInnerType(json), FindValue(message));
        return json;

        static byte[] FindValue(byte[] pair) => Proto.Find(pair, 2).LastOrDefault([]);
    }

    private static string GetInnerType(JsonObject any) => ((string)any["TypeURL"]!).Split('.')[^1];

    private static IEnumerable<byte> EncodeField(int number, string type, JsonNode value) => type switch
    {
        ['*', .. var item] => value.AsArray().SelectMany(each => EncodeField(number, item, each!)),
        ['%', .. var item] => value.AsObject()
            .SelectMany(pair => Proto.Field(number, [.. Proto.Field(1, pair.Key), .. EncodeField(2, item, pair.Value!)])),
        "int" => Proto.Field(number, (int)value),
        "string" => Proto.Field(number, (string)value!),
        "bytes" => Proto.Field(number, Convert.FromHexString((string)value!)),
        _ => Proto.Field(number, Encode(type, value)),
    };

    private static JsonNode DecodeValue(string type, byte[] value) => type switch
    {
        "int" => Proto.Number(value),
        "string" => Encoding.UTF8.GetString(value),
        "bytes" => Convert.ToHexString(value),
        _ => Decode(type, value),
    };

    private static Field[] Parse(string fields) =>
    [
        .. fields.Split(", ").Select(static field => field.Split(' '))
            .Select(static words => new Field(int.Parse(words[0], CultureInfo.InvariantCulture), words[1], words[2])),
    ];

    private sealed record Field(int Number, string Name, string Type);
}
