using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;
using Consul.Fast.Fuzz.Engine;
using Consul.Fast.Fuzz.Mutation;

namespace Consul.Fast.Fuzz.Targets.Agent;

/// <summary>
/// Sends requests to a <see cref="FuzzedAgent"/>. If they change its state, reads with the names in the input follow, and a snapshot round
/// trip. An input is a sequence of msgpack maps, each of which is an HTTP request, an RPC, a gRPC call, a DNS query, or bytes for a port.
/// In a request, <c>$ID</c> and similar variables stand for the latest value of that field in the response to a write.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Reset disposes the agent, after which the target is used again.")]
internal sealed partial class AgentTarget(string name, int turnSeconds, Func<IEnumerable<Field[][]>> readSeeds)
    : FuzzTarget(name, turnSeconds)
{
    /// <summary>Bounds the state, and the history that a finding may depend on.</summary>
    private const int InputsPerAgent = 400;

    private const int StepsMax = 12;
    private const int ReadsPerWrite = 8;

    // Timeouts, in the polls of LoopbackClient. Streams and many requests with odd parameters never end, which is no defect.
    private const int RawTimeout = 1;
    private const int RequestTimeout = 6;
    private const int RequiredTimeout = 4000;

    private readonly Dictionary<string, string> _variables = [];
    private readonly List<byte[]> _inputs = [];
    private FuzzedAgent? _agent;

    public override bool IsDeterministic => false;

    /// <remarks>Each input is one step of the history, so that the same checks follow it again.</remarks>
    public override byte[] History => Tree.WriteMsgPack(_inputs.Select(static input => new Field[] { new("Input", Tree.ToText(input)) }));

    public override IEnumerable<byte[]> ReadSeeds() => readSeeds().Select(static steps => Tree.WriteMsgPack(steps.AsEnumerable()));

    public override void Prepare()
    {
        if (_inputs.Count >= InputsPerAgent || _agent is { HasEnded: true }) Reset();
        if (_agent is not null) return;
        _agent = new FuzzedAgent();
        foreach (Field[] step in RequestSeeds.Setup)
        {
            // The agent is still starting.
            for (int attempt = 0; SendHttp(step, RequiredTimeout).Text is var response && !IsSuccess(response); attempt++)
            {
                Assert.True(attempt < 1000, $"{Requests.EncodeRequestLine(step)}: {response}");
                Thread.Sleep(10);
            }
        }
    }

    public override void Run(byte[] input)
    {
        Field[][] steps = Tree.ReadMaps(input);
        if (steps is [[{ Key: "Input" }], ..])
        {
            foreach (string earlier in steps.Select(static step => step.Get("Input")).OfType<string>()) Run(Tree.ToBytes(earlier));
            return;
        }

        _inputs.Add(input);
        FuzzedAgent agent = _agent!;
        object before = agent.Server.Store.Current;
        foreach (Field[] step in steps.Take(StepsMax).TakeWhile(_ => !agent.HasEnded)) Send(step);
        if (!agent.HasEnded && agent.Server.Store.Current != before)
        {
            ReadBack(input);
            StateTargets.CheckRoundTrip(agent.Server.Store.CapturePublished(out _));
        }

        agent.CheckLog();
    }

    public override void Reset()
    {
        _agent?.Dispose();
        _agent = null;
        _inputs.Clear();
        _variables.Clear();
    }

    private static bool IsSuccess(string response) => response.StartsWith("HTTP/1.1 200", StringComparison.Ordinal);

    private static bool HasHeaderAndBody(string reply) => Tree.ReadMsgPack(Tree.ToBytes(reply)) is [_, _];

    [GeneratedRegex("\"(ID|AccessorID|SecretID|CreateIndex)\": ?\"?([-0-9a-f]+)")]
    private static partial Regex VariableField();

    private void Send(Field[] step)
    {
        if (step.Get("Rpc") is string method)
        {
            byte[] request = Requests.EncodeRpc(method, Expand(step.Get("Body")));
            LoopbackClient.Send(FuzzedAgent.RpcPort, request, RequestTimeout, HasHeaderAndBody);
        }
        else if (step.Get("Dns") is string name)
        {
            long type = step.Get("Type") switch { long signed => signed, ulong unsigned => (long)unsigned, _ => 1 };
            string query = Tree.ToText(Requests.EncodeDns(name, type));
            LoopbackClient.Send(FuzzedAgent.DnsPort, Tree.ToBytes(Requests.WithLength(query, 2)), RequestTimeout, static _ => true);
        }
        else if (step.Get("Grpc") is string path)
        {
            LoopbackClient.Send(FuzzedAgent.GrpcPort, Requests.EncodeGrpc(path, step.Get("Message") as string ?? ""), RawTimeout);
        }
        else if (step.Get("Bytes") is string bytes)
        {
            int port = step.Get("Port") switch
            {
                "rpc" => FuzzedAgent.RpcPort,
                "grpc" => FuzzedAgent.GrpcPort,
                "dns" => FuzzedAgent.DnsPort,
                _ => FuzzedAgent.HttpPort,
            };
            LoopbackClient.Send(port, Tree.ToBytes(bytes), RawTimeout);
        }
        else if (SendHttp(step, RequestTimeout) is { Text: "", IsClosed: true })
        {
            Executor.Report(new Finding("a request gets no response", Requests.EncodeRequestLine(step)));
        }
    }

    private Response SendHttp(Field[] step, int timeout)
    {
        Response response = LoopbackClient.Send(FuzzedAgent.HttpPort, Requests.EncodeHttp((Field[])Expand(step)!), timeout);
        if (step.Get("Method") is "GET" || !IsSuccess(response.Text)) return response;
        // The first occurrence of a field belongs to the object itself, and later ones to its links.
        foreach (Match field in VariableField().Matches(response.Text).Reverse())
            _variables[$"${field.Groups[1].Value}"] = field.Groups[2].Value;
        return response;
    }

    /// <summary>Reads what an input has written. The choice of the routes depends only on the input.</summary>
    private void ReadBack(byte[] input)
    {
        var random = new Random(Convert.ToInt32(Workspace.Hash(input)[..7], 16));
        string[] names =
        [
            "web", "$ID",
            .. from field in Mutator.Walk(Tree.ToText(input)).OfType<Field[]>().SelectMany(static map => map)
               where field.Key is "Name" or "Node" or "Service" or "ServiceName" or "DestinationServiceName" or "ID" or "Key" or "Path"
               select field.Value is object?[] and [.., var last] ? last : field.Value into value
               where value is string { Length: < 1000 }
               select (string)value,
        ];
        foreach (Field[] read in random.GetItems(RequestSeeds.Reads, ReadsPerWrite))
        {
            string name = names[random.Next(names.Length)];
            Send((Field[])Replace(read, text => text.Replace(RequestSeeds.NameVariable, name, StringComparison.Ordinal))!);
        }

        if (SendHttp(Requests.Http("GET", "/v1/kv/app/config?stale"), RequiredTimeout).Text.Length == 0)
            Executor.Report(new Finding("the agent stops responding", "A read after the input got no response."));
    }

    private object? Expand(object? value) => Replace(value, text => text.Contains('$', StringComparison.Ordinal)
        ? _variables.Aggregate(text, static (result, variable) => result.Replace(variable.Key, variable.Value, StringComparison.Ordinal))
        : text);

    private static object? Replace(object? value, Func<string, string> change) => value switch
    {
        string text => change(text),
        Field[] map => Array.ConvertAll(map, field => new Field(field.Key, Replace(field.Value, change))),
        object?[] items => Array.ConvertAll(items, item => Replace(item, change)),
        _ => value,
    };
}
