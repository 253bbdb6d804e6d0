using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Consul.Fast.Daemon.Tests.Reference;
using Consul.Fast.Fuzz.Mutation;

namespace Consul.Fast.Fuzz.Targets.Agent;

/// <summary>The requests of the API reference and of the test vectors, as the steps of an <see cref="AgentTarget"/>.</summary>
internal static partial class RequestSeeds
{
    /// <summary>Stands for a name from the input in <see cref="Reads"/>.</summary>
    public const string NameVariable = "$NAME";

    private const string NarrowToken = "7d1c9e42-0b6a-4f38-8c55-e3a90d27f164";

    private static readonly IReadOnlyList<DataBlock> SetupBlocks = DataBlock.Read("setup.txt");
    private static readonly JsonElement Api = JsonElement.Parse(TestData.ReadFiles("docs/reference", "openapi.json").Single());
    private static readonly string[] DnsKinds = ["service", "node", "query", "connect", "ingress", "virtual", "addr"];

    /// <summary>Creates the state of the API examples, and a token with few permissions.</summary>
    public static Field[][] Setup { get; } =
    [
        .. SetupBlocks.Where(static block => block.Kind == "setup").SelectMany(static block => block.GetAll("send")).Select(Parse),
        Requests.Http(
            "PUT", "/v1/acl/token",
            $$"""{"SecretID":"{{NarrowToken}}","Roles":[{"Name":"readers"}],"ServiceIdentities":[{"ServiceName":"web"}]}"""),
        Parse("PUT /v1/operator/raft/state-level?level=3"),
    ];

    /// <summary>The read routes of the replicated state and of the agent's services, and DNS queries.</summary>
    public static Field[][] Reads { get; } =
    [
        .. from operation in Operations
           where operation.Method == "GET" && !Unrelated().IsMatch(operation.Path)
           select Requests.Http("GET", PathParameter().Replace(operation.Path, _ => NameVariable)),
        .. DnsKinds.SelectMany(static kind => new[] { 33, 255 }.Select(type => Requests.Dns($"{NameVariable}.{kind}.consul", type))),
    ];

    private static IEnumerable<(string Method, string Path, JsonElement Description)> Operations =>
        from path in Api.GetProperty("paths").EnumerateObject()
        from method in path.Value.EnumerateObject()
        select (method.Name.ToUpperInvariant(), path.Name, method.Value);

    public static IEnumerable<Field[][]> ReadHttp() =>
        ReadExamples().Concat(ReadVariants().Concat(ReadRecorded()).Select(static step => new[] { step }));

    public static IEnumerable<Field[][]> ReadRpcs() =>
        from request in RpcCodecs.ReadRequests()
        let body = Tree.ReadMsgPack(request.Body)?.FirstOrDefault() as Field[] ?? []
        from token in (string[])[FuzzedAgent.ManagementToken, NarrowToken]
        let common = (Field[])[new("Token", token), new("Datacenter", "dc1")]
        select (Field[][])[[new("Rpc", request.Method), new("Body", common.Concat(body).DistinctBy(static field => field.Key).ToArray())]];

    /// <summary>Connections to each port: pipelined and chunked HTTP, the recorded RPC connections, gRPC calls and DNS queries.</summary>
    public static IEnumerable<Field[][]> ReadPorts()
    {
        IEnumerable<byte[]> http = TestData.Encode(
            "PUT /v1/kv/a HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n2\r\non\r\n0\r\n\r\n",
            "GET /v1//kv/./a%2fb?raw HTTP/1.0\r\nAccept-Encoding: gzip\r\nAuthorization: Bearer a\r\n\r\n",
            "GET http://a/ui/ HTTP/1.1\r\nHost: a\r\nIf-None-Match: \"a\"\r\n\r\nHEAD / HTTP/1.1\r\nHost: a\r\n\r\n")
            .Concat(ReadExamples().Take(40)
                .Select(static steps => steps.SelectMany(static step => Requests.EncodeHttp(step, "keep-alive")).ToArray()));
        IEnumerable<byte[]> rpc = TestData.ReadTexts("tests/Daemon.Tests/Vectors/rpc", "*.hex")
            .Select(static text => text.Split('\n').Where(static line => line is ['C', ' ', ..]))
            .Select(static sent => sent.SelectMany(static line => Convert.FromHexString(line[2..])).ToArray());
        (string Path, string Message)[] calls = [.. ReadGrpcCalls()];
        IEnumerable<Field[]> steps =
        [
            .. http.Select(static bytes => Raw("http", bytes)),
            .. rpc.Select(static bytes => Raw("rpc", bytes)),
            .. calls.Select(static call => Raw("grpc", Requests.EncodeGrpc(call.Path, call.Message))),
            .. calls.Select(static call => new Field[] { new("Grpc", call.Path), new("Message", call.Message) }),
            .. DnsKinds.Select(static kind => Requests.Dns($"web.{kind}.dc1.consul", 33)),
            Requests.Dns("10.2.0.192.in-addr.arpa", 12),
            Requests.Dns("_web._v1.service.consul", 33),
            Raw("dns", Tree.ToBytes(Requests.WithLength(Tree.ToText(Requests.EncodeDns("db-1.node.consul", 16)), 2))),
        ];
        return steps.Select(static step => new[] { step });

        static Field[] Raw(string port, byte[] bytes) => [new("Port", port), new("Bytes", Tree.ToText(bytes))];
    }

    private static IEnumerable<(string Path, string Message)> ReadGrpcCalls()
    {
        const string Ads = "/envoy.service.discovery.v3.AggregatedDiscoveryService";
        const string Cluster = "type.googleapis.com/envoy.config.cluster.v3.Cluster";
        string node = Text(1, Text(1, "web-1") + Text(2, "web"));
        yield return ($"{Ads}/DeltaAggregatedResources", node + Text(2, Cluster));
        yield return ($"{Ads}/StreamAggregatedResources", Text(2, Text(1, "web-1")) + Text(3, "web") + Text(4, Cluster));
        yield return ("/hashicorp.consul.acl.ACLService/Login", Text(1, "ci") + Text(2, "a.b.c"));
        yield return ("/hashicorp.consul.dataplane.DataplaneService/GetEnvoyBootstrapParams", Text(2, "edge-1") + Text(3, "mesh"));
        string query = Tree.ToText(Requests.EncodeDns("web.service.consul", type: 1));
        yield return ("/hashicorp.consul.dns.DNSService/Query", Text(1, query) + "\u0010\u0001");
        yield return ("/hashicorp.consul.serverdiscovery.ServerDiscoveryService/WatchServers", "");

        static string Text(int field, string value) => (char)((field << 3) | 2) + Requests.WithLength(value, 1);
    }

    /// <summary>The examples of the API reference, each after the requests that create its variables.</summary>
    private static IEnumerable<Field[][]> ReadExamples()
    {
        foreach (DataBlock endpoint in DataBlock.Read("endpoints/*.txt").Where(static block => block.Kind != "group"))
        {
            string target = endpoint["example"] is { Length: > 0 } example ? example : endpoint.Name;
            List<string> requests = [.. endpoint.GetAll("before"), $"{endpoint.Kind} {target} {endpoint["send"]}"];
            foreach (DataBlock variable in SetupBlocks.Where(static block => block.Kind == "variable"))
            {
                string name = $"${variable.Name}", field = $"${variable["field"]}";
                if (!requests.Any(request => request.Contains(name, StringComparison.Ordinal))) continue;
                requests = [variable["send"], .. requests.Select(request => request.Replace(name, field, StringComparison.Ordinal))];
            }

            yield return [.. requests.Select(Parse)];
        }
    }

    /// <summary>Each operation of the OpenAPI file with each parameter, with all fields of its body, and with common headers.</summary>
    private static IEnumerable<Field[]> ReadVariants()
    {
        foreach ((string method, string pattern, JsonElement operation) in Operations)
        {
            string path = PathParameter().Replace(pattern, "web");
            JsonElement? content = Find(operation, "requestBody/content/application~1json");
            string body = Find(content, "example")?.GetRawText() ?? "";
            yield return Requests.Http(method, path, body, new Field("X-Consul-Token", NarrowToken));
            if (Find(content, "schema") is { } schema)
            {
                yield return Requests.Http(method, path, Tree.WriteJson(CreateValue(schema, depth: 5)));
                yield return Requests.Http(method, path, body, new Field("Idempotency-Key", "a"));
            }

            foreach (JsonElement parameter in Find(operation, "parameters")?.EnumerateArray().Select(Resolve) ?? [])
            {
                if (parameter.GetText("in") != "query") continue;
                string name = parameter.GetText("name")!;
                object? value = name == "filter" ? TextParsers.Filters[0] : CreateValue(parameter.GetProperty("schema"), depth: 0);
                string query = Uri.EscapeDataString(value as string ?? Tree.WriteJson(value));
                Field[] headers = name == "cached" ? [new("Cache-Control", "max-age=1")] : [];
                yield return Requests.Http(method, $"{path}?{name}={query}", body, headers);
            }
        }
    }

    private static IEnumerable<Field[]> ReadRecorded() =>
        from line in TestData.ReadJsonLines("tests/Daemon.Tests/Vectors", "*.jsonl")
        let request = Find(line, "request") ?? line
        where request.GetText("path") is ['/', ..]
        select Requests.Http(request.GetText("method") ?? "GET", request.GetText("path")!, request.GetText("body") ?? "");

    /// <summary>Creates a value with all fields that a schema allows.</summary>
    private static object? CreateValue(JsonElement schema, int depth)
    {
        schema = Resolve(schema);
        if ((Find(schema, "oneOf") ?? Find(schema, "anyOf") ?? Find(schema, "allOf")) is { } cases) return CreateValue(cases[0], depth);
        JsonElement? type = Find(schema, "type");
        return (type is { ValueKind: JsonValueKind.Array } types ? types[0] : type)?.GetString() switch
        {
            "boolean" => true,
            "integer" or "number" => 1L,
            "string" => "web",
            "array" when depth > 0 && Find(schema, "items") is { } item => new[] { CreateValue(item, depth - 1) },
            "object" when depth > 0 && Find(schema, "properties") is { } properties =>
                properties.EnumerateObject().Select(each => new Field(each.Name, CreateValue(each.Value, depth - 1))).ToArray(),
            "object" when depth > 0 && Find(schema, "additionalProperties") is { } item =>
                new Field[] { new("a", CreateValue(item, depth - 1)) },
            _ => null,
        };
    }

    private static JsonElement Resolve(JsonElement json) =>
        json.GetText("$ref") is ['#', '/', .. var pointer] ? Find(Api, pointer)!.Value : json;

    /// <summary>Follows a relative JSON pointer through objects.</summary>
    private static JsonElement? Find(JsonElement? json, string pointer) => pointer.Split('/').Aggregate(json, static (parent, name) =>
        parent is { ValueKind: JsonValueKind.Object } map
        && map.TryGetProperty(name.Replace("~1", "/", StringComparison.Ordinal), out JsonElement child) ? child : null);

    /// <summary>Parses <c>METHOD target body</c>, with the variables that the reference's data does not define itself.</summary>
    private static Field[] Parse(string request)
    {
        if (request.Contains("$PUBLIC_KEY", StringComparison.Ordinal))
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            string pem = key.ExportSubjectPublicKeyInfoPem().ReplaceLineEndings("\\n");
            request = request.Replace("$PUBLIC_KEY", pem, StringComparison.Ordinal);
        }

        string[] parts = request.Replace("$UNIQUE", "$CreateIndex", StringComparison.Ordinal)
            .Replace("$AGENT_ADDRESS", "127.0.0.1", StringComparison.Ordinal).Split(' ', 3);
        return Requests.Http(parts[0], parts[1], parts.ElementAtOrDefault(2) ?? "");
    }

    [GeneratedRegex(@"\{[^}]+\}")]
    private static partial Regex PathParameter();

    /// <summary>The routes that wait, or that describe the process instead of the state.</summary>
    [GeneratedRegex("^/(?!v1/)|/stream|/agent/(monitor|metrics|host|top|self)|/keyring|/metrics-proxy")]
    private static partial Regex Unrelated();
}
