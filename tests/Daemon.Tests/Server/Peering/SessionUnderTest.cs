using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Peering;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.State;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

/// <summary>A session whose peer is the test.</summary>
internal sealed class SessionUnderTest
{
    private readonly Func<ClusterState> _state;
    private readonly Action<ICommandRequest> _apply;
    private int _nonce;

    public SessionUnderTest(CoreCluster cluster, string peer, PeeringLimits? limits = null, ImportMemory? memory = null)
        : this(() => cluster.State, cluster.Import, peer, cluster.Name, limits, memory)
    {
    }

    public SessionUnderTest(
        Func<ClusterState> state, Action<ICommandRequest> apply, string peer, string datacenter, PeeringLimits? limits = null, ImportMemory? memory = null)
    {
        (_state, _apply) = (state, apply);
        Session = new PeerSession(CreateOptions(state(), peer, datacenter, limits ?? new PeeringLimits(), memory), input: null, Now);
        Greeting = Run();
    }

    public PeerSession Session { get; }

    public TimeSpan Now { get; set; }

    /// <summary>What the session sent before it received anything.</summary>
    public List<PeerMessage> Greeting { get; }

    public static PeerSessionOptions CreateOptions(ClusterState state, string peer, string datacenter, PeeringLimits limits, ImportMemory? memory = null)
    {
        ClusterPeering peering = state.Peering(peer, watches: null).Value!;
        string secret = state.PeeringSecrets(peering.Id, watches: null)!.Active;
        return new PeerSessionOptions(peering, secret, datacenter, limits, new RateBudget(limits.ImportRate, TimeSpan.FromSeconds(10)))
        {
            Memory = memory ?? new ImportMemory(long.MaxValue),
        };
    }

    public static List<PeerMessage> Decode(ReadOnlyMemory<byte> output)
    {
        var buffer = new GrpcMessageBuffer(int.MaxValue);
        buffer.Append(output);
        var messages = new List<PeerMessage>();
        while (buffer.TryTake(out ReadOnlySpan<byte> message, out _)) messages.Add(PeerMessageCodec.Read(message)!);
        return messages;
    }

    public static byte[] Frame(PeerMessage message) => GrpcFrame.Encode(new ProtobufWriter(), message, PeerMessageCodec.Write);

    /// <summary>Encodes every field of the instances, which an honest exporter never does.</summary>
    public static byte[] EncodeAll(params CheckServiceNode[] instances)
    {
        var writer = new ProtobufWriter();
        ProtobufParts.WriteList(writer, 1, instances, CheckServiceNodeProtobuf.Write);
        return writer.Written.ToArray();
    }

    public static byte[] EncodeTexts(params string[] texts) => new ExportEncoder().EncodeTexts(texts).ToArray();

    public static byte[] EncodeBundle(string domain, params string[] roots) =>
        new ExportEncoder().EncodeBundle(domain, [.. roots.Select(static pem => new CARoot { RootCert = pem })]).ToArray();

    public void Send(PeerMessage message) => Session.Receive(Frame(message), Now);

    /// <returns>The responses that the subscriptions cause.</returns>
    public List<PeerMessage.Response> Subscribe(params PeerResourceType[] types)
    {
        foreach (PeerResourceType type in types) Send(new PeerMessage.Request(PeerResourceKey.GetUrl(type)));
        return TakeResponses();
    }

    public PeerMessage.Response CreateResponse(PeerResourceType type, string id, byte[] content) =>
        new($"{++_nonce:x8}", PeerResourceKey.GetUrl(type), id, PeerResourceKey.GetUrl(type), content, PeerMessage.Response.Upsert);

    /// <summary>Sends a resource, and returns the message with which it is rejected, or null.</summary>
    public string? Push(PeerResourceType type, string id, byte[] content)
    {
        PeerMessage.Response response = CreateResponse(type, id, content);
        Send(response);
        return Assert.Single(Run().OfType<PeerMessage.Request>(), reply => reply.Nonce == response.Nonce).Error?.Message;
    }

    public string? PushService(string name, params CheckServiceNode[] instances) => Push(PeerResourceType.Service, name, EncodeAll(instances));

    public string? PushList(params string[] names) => Push(PeerResourceType.List, "exported-service-list", EncodeTexts(names));

    public string? PushBundle(string domain, params string[] roots) => Push(PeerResourceType.Bundle, "roots", EncodeBundle(domain, roots));

    public List<PeerMessage.Response> TakeResponses() => [.. Run().OfType<PeerMessage.Response>()];

    /// <summary>Applies everything that is due, and returns all messages that the session sends.</summary>
    public List<PeerMessage> Run()
    {
        Import();
        Session.Observe(_state());
        var sent = new List<PeerMessage>();
        while (Session.TakeOutput(Now) is { IsEmpty: false } output) sent.AddRange(Decode(output));
        return sent;
    }

    public void Import()
    {
        while (Session.Importer.StartRound(Now) is { } round)
        {
            foreach (ICommandRequest command in round.Plan(_state())) _apply(command);
            Session.Importer.EndRound(round, error: null, Now);
        }
    }
}
