using System.Buffers;
using System.Text;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Rpc.Methods;
using Consul.Fast.Daemon.Server;
using Consul.Fast.Daemon.Server.Connect;
using Consul.Fast.Daemon.Tests.Agent;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>A server and its agent with ACLs enabled, behind one HTTP API. Creates tokens from rule texts.</summary>
internal sealed class GuardedAgent : IAsyncDisposable
{
    public const string Node = "s1";

    private readonly Dictionary<string, string> _secrets = new(StringComparer.Ordinal);
    private HttpTestServer _http = null!;

    private GuardedAgent(TestServer server, AgentApi api, CertificateAuthority ca) => (Server, Api, Ca) = (server, api, ca);

    public TestServer Server { get; }

    public AgentApi Api { get; }

    /// <summary>Not started. A test that starts it must stop it.</summary>
    public CertificateAuthority Ca { get; }

    public RouteTable Routes { get; private set; } = new();

    public UserEvents Events { get; } = new(Node, static () => [], execute: null, NullLogger.Instance);

    /// <summary>The secret ID of a management token.</summary>
    public string Manager { get; private set; } = "";

    public static async Task<GuardedAgent> StartAsync(AclConfig? acl = null, ApiVersion? version = null)
    {
        acl ??= new AclConfig { Enabled = true, DefaultPolicy = "deny" };
        TestServer server = await TestServer.StartAsync(name: Node, access: acl);
        Assert.Null(await server.Levels.RecordServersAsync());
        var connect = new ConnectContext(
            server, server.Commands, server.OtherDatacenters, new ConnectOptions { Initial = InitialCaConfiguration.Create(new()) });
        var ca = new CertificateAuthority(connect, NullLogger.Instance);
        new ConnectCaService(connect, server.Queries, ca).AddTo(server.Local);
        server.Local.Serve(OperatorMethods.Servers, static _ => new ValueTask<RpcResult<IReadOnlyList<ServerCondition>>>(
            RpcResult<IReadOnlyList<ServerCondition>>.Ok([new ServerCondition { Node = Node }])));
        AgentApi api = await AgentApi.StartAsync(config => config with { Node = config.Node with { Name = Node }, Acl = acl });
        var agent = new GuardedAgent(server, api, ca);
        var options = new HttpOptions { Node = new() { Name = Node, Datacenter = "dc1" }, ApiVersion = version ?? ApiVersion.V110 };
        agent._http = await HttpTestServer.StartAsync(agent.Map, options);
        agent.Manager = await agent.SecretAsync(AclPolicy.GlobalManagementRules);
        return agent;
    }

    /// <summary>Returns the secret ID of a token with these rules. Empty rules give a token without policies.</summary>
    public async Task<string> SecretAsync(string rules, Func<AclToken, AclToken>? change = null)
    {
        if (change is null && _secrets.TryGetValue(rules, out string? known)) return known;
        var token = new AclToken { AccessorId = Guid.NewGuid().ToString(), SecretId = Guid.NewGuid().ToString() };
        if (rules.Length > 0)
        {
            string id = Guid.NewGuid().ToString();
            var policy = new AclPolicy { Id = id, Name = id, Rules = rules };
            await ProposeAsync(CommandType.AclPolicySet, new AclPolicySetRequest([policy]), AclPolicySetRequestCodec.Write);
            token = token with { Policies = [new AclLink(policy.Id)] };
        }

        if (change is not null) token = change(token);
        await ProposeAsync(CommandType.AclTokenSet, new AclTokenSetRequest { Tokens = [token] }, AclTokenSetRequestCodec.Write);
        if (change is null) _secrets.Add(rules, token.SecretId);
        return token.SecretId;
    }

    public async Task ProposeAsync<T>(CommandType type, T request, Action<MsgPackWriter, T> write)
    {
        var bytes = new ArrayBufferWriter<byte>();
        bytes.Write([(byte)type]);
        write(new MsgPackWriter(bytes), request);
        Assert.Null(ProposalError.Describe(await Server.Raft.ProposeAsync(bytes.WrittenMemory.ToArray())));
    }

    public async Task<Reply> SendAsync(string method, string target, string? body, string? secret)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), target);
        if (body is not null) request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        if (secret is not null) request.Headers.Add("X-Consul-Token", secret);
        using HttpResponseMessage response = await _http.Client.SendAsync(request, HttpCompletionOption.ResponseContentRead);
        return new Reply((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers, response.Content.Headers);
    }

    /// <summary>Sends a request with the management token and asserts that it succeeds.</summary>
    public async Task<string> ManageAsync(string method, string target, string? body = null)
    {
        Reply reply = await SendAsync(method, target, body, Manager);
        Assert.True(reply.Status == 200, $"{method} {target}: {reply.Status} {reply.Body}");
        return reply.Body;
    }

    public async ValueTask DisposeAsync()
    {
        await _http.DisposeAsync();
        await Api.DisposeAsync();
        await Server.DisposeAsync();
    }

    private void Map(RouteTable routes)
    {
        Routes = routes;
        var authorization = new AgentAuthorization(Server.Tokens, Server.Delivery, Node);
        Server.Map(routes);
        Api.Map(routes, authorization);
        new EventEndpoint(Server.Services, Events, TimeProvider.System, authorization).Map(routes);
        new OperatorKeyringEndpoint(Server.Services).Map(routes);
        new ProfileEndpoint(() => Api.Agent.Config, authorization).Map(routes);
    }
}
