using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Dns;
using Consul.Fast.Daemon.Dns.Answers;
using Consul.Fast.Daemon.Dns.Wire;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Net.Datagrams;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Dns.Answers;

/// <summary>A DNS responder backed by a real state store, without sockets.</summary>
internal sealed class DnsLab : IAsyncDisposable
{
    private static readonly PeerAddress s_client = PeerAddress.From(System.Net.IPAddress.Parse("10.9.9.9"), 5353);

    private readonly ReplyWriter _writer = new(1);

    private DnsLab(TestServer server, AgentConfig config)
    {
        Server = server;
        Config = config;
        var catalog = new CatalogReader(server.Services, null, () => Token, server.Metrics, NullLogger.Instance);
        Responder = new Responder(
            config, catalog, _ => IsRemote ? 0 : server.Store.Current.Version, TimeProvider.System, server.Metrics, NullLogger.Instance);
    }

    public TestServer Server { get; }

    public AgentConfig Config { get; }

    public Responder Responder { get; }

    public string Token { get; set; } = "";

    /// <summary>Simulates a state store that is in another process.</summary>
    public bool IsRemote { get; set; }

    public static async Task<DnsLab> StartAsync(DnsConfig? dns = null, bool isEmpty = false, bool translatesWan = false)
    {
        TestServer server = await TestServer.StartAsync();
        var config = new AgentConfig { Dns = dns ?? new DnsConfig(), Node = new NodeConfig { Name = "n1", TranslateWanAddresses = translatesWan } };
        var lab = new DnsLab(server, config);
        if (!isEmpty) await lab.RegisterAsync(DnsSamples.Registrations);
        return lab;
    }

    public async Task RegisterAsync(params string[] registrations)
    {
        foreach (string registration in registrations)
        {
            Reply reply = await Server.PutAsync("/v1/catalog/register", registration);
            Assert.True(reply.Status == 200, reply.Body);
        }
    }

    public Task<DnsMessage> QueryAsync(string name, string type, int? payload = 1232, bool isStream = false) =>
        QueryAsync(DnsMessage.Query(name, type, payload: payload), isStream);

    public async Task<DnsMessage> QueryAsync(byte[] question, bool isStream = false) => DnsMessage.Parse(await RespondAsync(question, isStream));

    public async Task<byte[]> RespondAsync(byte[] question, bool isStream = false)
    {
        byte[] target = new byte[65_536];
        int length = Responder.TryRespond(new DnsRequest(s_client, isStream), question, _writer, target, out PendingQuery? later);
        return later is null ? target[..length] : (await Responder.FinishAsync(later, question, _writer)).ToArray();
    }

    public ValueTask DisposeAsync() => Server.DisposeAsync();
}
