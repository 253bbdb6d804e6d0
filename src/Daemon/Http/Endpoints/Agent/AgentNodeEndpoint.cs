using System.Text.Json;
using Consul.Fast.Daemon.Acl;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Filter;
using Consul.Fast.Daemon.Grpc;
using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Telemetry;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Endpoints for the agent itself: <c>/v1/agent/self</c>, members, maintenance and lifecycle.</summary>
/// <param name="config">Returns the current configuration, which a reload replaces.</param>
internal sealed class AgentNodeEndpoint(LocalAgent agent, IAgentControl control, Func<AgentConfig> config, AgentAuthorization authorization)
{
    private const string AllSegments = "_all";

    private readonly DebugConfigCache _debugConfig = new();

    public void Map(RouteTable routes)
    {
        routes.Add("/v1/agent/self", "GET", authorization.Reads(AccessResource.Agent, SelfAsync));
        routes.Add("/v1/agent/members", "GET", authorization.WithAuthorizer(MembersAsync));
        routes.Add("/v1/agent/maintenance", "PUT", authorization.Writes(AccessResource.Node, MaintainAsync));
        routes.Add("/v1/agent/reload", "PUT", authorization.Writes(AccessResource.Agent, ReloadAsync));
        routes.Add("/v1/agent/leave", "PUT", authorization.Writes(AccessResource.Agent, LeaveAsync));
        routes.Add(
            "/v1/agent/join/", "PUT", authorization.Writes(AccessResource.Agent, JoinAsync),
            new() { Audit = static (log, exchange) => log.Add("join", "address", Secrets.RedactJoinAddress(exchange.Argument)) });
        routes.Add(
            "/v1/agent/force-leave/", "PUT", authorization.Writes(AccessResource.Operator, ForceLeaveAsync),
            new() { Argument = PathArgument.Node, Audit = HttpAudit.NameArgument("force-leave", "node") });
        routes.Add("/v1/agent/host", "GET", authorization.Reads(AccessResource.Operator, HostAsync));
        routes.Add("/v1/agent/version", "GET", VersionAsync, new() { BlockedWith = [] });
    }

    private async ValueTask SelfAsync(HttpExchange exchange)
    {
        await ConnectionThread.LeaveAsync();
        IReadOnlyList<StatGroup> stats = await AgentStats.AllAsync(agent, control, config().ApiVersion);
        CoordinatePoint? coordinate = config().Node.DisableCoordinates ? null : await control.GetCoordinateAsync();
        AgentConfig current = config();
        exchange.Json((agent, control, stats, coordinate, config: current, debugConfig: _debugConfig), static (writer, value) =>
        {
            AgentConfig config = value.config;
            writer.WriteStartObject();
            writer.WriteStartObject("Config");
            writer.WriteString("Datacenter", config.Node.Datacenter);
            writer.WriteString("PrimaryDatacenter", config.Node.PrimaryDatacenter);
            writer.WriteString("NodeName", config.Node.Name);
            writer.WriteString("NodeID", value.control.Lan.Local.Tag("id"));
            writer.WriteString("Revision", "");
            writer.WriteBoolean("Server", config.Server.Enabled);
            writer.WriteString("Version", config.ApiVersion.Release);
            writer.WriteString("BuildDate", config.ApiVersion.BuildDate);
            writer.WriteEndObject();
            writer.WritePropertyName("DebugConfig");
            value.debugConfig.Write(writer, config, ReportedPorts(config, value.control.GrpcPorts));
            writer.WritePropertyName("Coord");
            if (value.coordinate is { } point) RecordJson.Write(writer, point);
            else writer.WriteNullValue();
            writer.WritePropertyName("Member");
            Write(writer, value.control.Lan.Local);
            writer.WriteStartObject("Stats");
            foreach (StatGroup group in value.stats)
            {
                writer.WriteStartObject(group.Name);
                foreach ((string name, string text) in group.Values) writer.WriteString(name, text);
                writer.WriteEndObject();
            }

            writer.WriteEndObject();
            writer.WriteStartObject("Meta");
            foreach ((string key, string text) in value.agent.State.Metadata) writer.WriteString(key, text);
            writer.WriteEndObject();
            WriteXds(writer, value.control.GrpcPorts);
            writer.WriteEndObject();
        });
    }

    /// <summary>
    /// A default gRPC port that is not open is reported as disabled, because tools connect to any port that they find. Nomad ignores the
    /// TLS port of an agent that reports an old version, so that port also takes the place of a disabled <c>ports.grpc</c>.
    /// </summary>
    private static PortConfig ReportedPorts(AgentConfig config, OpenGrpcPorts open) => config.Ports with
    {
        Grpc = config.Ports.Grpc <= 0 && open.Tls > 0 && config.ApiVersion.HasOneGrpcPort ? open.Tls : config.Ports.Grpc,
        GrpcTls = config.Ports.GrpcTlsIsDefault && open.Tls != config.Ports.GrpcTls ? -1 : config.Ports.GrpcTls,
    };

    private static void WriteXds(Utf8JsonWriter writer, OpenGrpcPorts open)
    {
        if (open == OpenGrpcPorts.None) return;
        writer.WriteStartObject("xDS");
        writer.WriteStartObject("SupportedProxies");
        writer.WriteStartArray("envoy");
        foreach (string release in EnvoyVersion.Releases) writer.WriteStringValue(release);
        writer.WriteEndArray();
        writer.WriteEndObject();
        writer.WriteNumber("Port", open.Tls > 0 ? open.Tls : open.Plaintext);
        writer.WriteStartObject("Ports");
        writer.WriteNumber("Plaintext", open.Plaintext);
        writer.WriteNumber("TLS", open.Tls);
        writer.WriteEndObject();
        writer.WriteEndObject();
    }

    private ValueTask VersionAsync(HttpExchange exchange)
    {
        exchange.Json(config().ApiVersion, static (writer, version) =>
        {
            writer.WriteStartObject();
            writer.WriteString("SHA", "");
            writer.WriteString("BuildDate", version.BuildDate);
            writer.WriteString("HumanVersion", version.Release);
            writer.WriteString("FIPS", "");
            writer.WriteEndObject();
        });
        return default;
    }

    private async ValueTask MembersAsync(HttpExchange exchange, Authorizer caller)
    {
        bool wan = exchange.Query.Get("wan") is { Length: > 0 };
        string segment = exchange.Query.Get("segment") ?? "";
        if (segment.Length > 0 && segment != AllSegments)
        {
            if (wan) exchange.Text(StatusCodes.Status400BadRequest, "Cannot provide a segment with wan=true");
            else exchange.Error("Network segments are not supported in this version of Consul");
            return;
        }

        string filter = exchange.Query.Get("filter") ?? "";
        if (!FilterExpression.TryCompile(filter, ListSelectors.Member, out Predicate<Member>? test, out string error))
        {
            exchange.Error(error);
            return;
        }

        if ((wan ? control.Wan : control.Lan) is not { } pool)
        {
            exchange.Json(0, static (writer, _) => writer.WriteNullValue());
            return;
        }

        Member[] readable = AgentAuthorization.Filter(exchange, pool.Members, member => caller.MayRead(AccessResource.Node, member.Name));
        if (await exchange.FilterAsync(readable, test) is { } members)
            await exchange.JsonListAsync(members, JsonLists.Writer<Member>(Write));
    }

    private async ValueTask MaintainAsync(HttpExchange exchange)
    {
        if (!exchange.TryReadEnable(out bool enable)) return;
        string? error = await agent.Changes.RunAsync(() => enable
            ? agent.EnableNodeMaintenance(exchange.Query.Get("reason") ?? "", exchange.ExplicitToken())
            : agent.DisableNodeMaintenance());
        await exchange.FinishChangeAsync(agent, error);
    }

    private async ValueTask ReloadAsync(HttpExchange exchange)
    {
        await ConnectionThread.LeaveAsync();
        exchange.Finish(await control.ReloadAsync());
    }

    private async ValueTask LeaveAsync(HttpExchange exchange)
    {
        await ConnectionThread.LeaveAsync();
        exchange.Finish(await control.LeaveAsync());
    }

    private async ValueTask JoinAsync(HttpExchange exchange)
    {
        bool wan = exchange.Query.Get("wan") is { Length: > 0 };
        exchange.Finish(await control.JoinAsync(exchange.Argument, wan, exchange.ConnectionLost));
    }

    private async ValueTask ForceLeaveAsync(HttpExchange exchange) =>
        exchange.Finish(await control.ForceLeaveAsync(exchange.Argument, exchange.Query.IsOn("prune"), exchange.Query.Has("wan")));

    private static async ValueTask HostAsync(HttpExchange exchange)
    {
        await ConnectionThread.LeaveAsync();
        exchange.Json(0, static (writer, _) => HostInfoJson.Write(writer));
    }

    private static void Write(Utf8JsonWriter writer, Member member)
    {
        writer.WriteStartObject();
        writer.WriteString("Name", member.Name);
        writer.WriteString("Addr", member.Address.ToString());
        writer.WriteNumber("Port", member.Port);
        writer.WriteStartObject("Tags");
        foreach ((string key, string value) in member.Tags) writer.WriteString(key, value);
        writer.WriteEndObject();
        writer.WriteNumber("Status", (int)member.Status);
        writer.WriteNumber("ProtocolMin", member.Protocol.Min);
        writer.WriteNumber("ProtocolMax", member.Protocol.Max);
        writer.WriteNumber("ProtocolCur", member.Protocol.Current);
        writer.WriteNumber("DelegateMin", member.Delegate.Min);
        writer.WriteNumber("DelegateMax", member.Delegate.Max);
        writer.WriteNumber("DelegateCur", member.Delegate.Current);
        writer.WriteEndObject();
    }
}
