using System.Text;
using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Agent.Certificates;
using Consul.Fast.Daemon.Agent.Persistence;
using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Pki.Mesh;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Gossip.Wire.Security;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Import;
using Consul.Fast.Storage.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace Consul.Fast.Daemon.Cli.Migrate;

/// <summary>Decides whether Consul.Fast can take over a Consul agent's configuration and data. The results contain no secrets.</summary>
/// <param name="import">Null if there is no Raft data of Consul, or the user has chosen a route without the import.</param>
internal sealed class HostInspection(ImportRehearsal? import = null)
{
    private const string Ok = "ok";
    private const string Note = "note";
    private const string Problem = "problem";

    private const string StrayBootstrap = "bootstrap or bootstrap_expect = 1 makes a server without Raft data start a new cluster; "
        + "remove that setting, or remove the join addresses if this is the only server";

    private readonly List<string[]> _rows = [];

    /// <summary>The configuration as written; null if it is not known.</summary>
    private ConfigObject? _source;

    /// <summary>One row per result: its level, its topic and its text.</summary>
    public IReadOnlyList<string[]> Rows => _rows;

    public int Problems => _rows.Count(static row => row[0] == Problem);

    /// <summary>Whether the data directory has Consul's Raft data, and the server does not start on it.</summary>
    public bool HasRaftData { get; private set; }

    /// <summary>Whether the host is known to be a server of Consul 1.11 or later, which cannot be replaced while the others run.</summary>
    public bool NeedsSnapshot { get; private set; }

    private bool KeepsDirectory => import?.Outcome == ImportOutcome.Starts;

    /// <summary>Loads the configuration as an agent would. Returns null if it cannot be loaded.</summary>
    public AgentConfig? InspectConfig(ConfigInput input, ConfigEnvironment environment)
    {
        const string Topic = "configuration";
        AgentConfig? config = null;
        try
        {
            LoadedConfig loaded = ConfigLoader.Load(input, environment);
            (config, _source) = (loaded.Config, loaded.Source);
            var preflight = ConfigPreflight.Run(config);
            foreach (string note in EffectNotes.Describe(loaded).Concat(preflight.Warnings)) Add(Note, Topic, note);
            if (config.StartError is { } obstacle) throw new ConfigException(obstacle);
            if (preflight.Errors.Count > 0) throw new ConfigException(string.Join("; ", preflight.Errors));
            _ = AgentTls.Load(config, NullLogger.Instance);
            string role = config.Server.Enabled ? "server" : "client agent";
            Add(Ok, Topic, $"valid for the {role} {config.Node.Name} in datacenter {config.Node.Datacenter}");
        }
        catch (ConfigException ex)
        {
            Add(Problem, Topic, string.Join(' ', ex.Message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)));
        }

        if (config is not null) InspectJoin(config);
        return config;
    }

    /// <param name="config">Null if it is not known.</param>
    public void InspectData(ConsulData data, AgentConfig? config)
    {
        InspectNodeId(data, config);
        InspectTokens(data, config);
        InspectKeyring(data, ConsulData.LanKeyringFile, "LAN keyring", config);
        if (data.Files.ContainsKey(ConsulData.WanKeyringFile)) InspectKeyring(data, ConsulData.WanKeyringFile, "WAN keyring", config);
        Add(Ok, "registrations", $"registered through the API: services {data.CountFiles("services")}, checks {data.CountFiles("checks")}");
        if (data.CountFiles("checks") > 0 || config is { CheckDefinitions.Count: > 0 } or { ServiceDefinitions.Count: > 0 })
            Add(Note, "checks", "after the restart, a check without an initial status is critical until it has run or been updated");
        HasRaftData = !KeepsDirectory && DataLayout.HasConsulData(data.Root);
        if (import is not null) Add(KeepsDirectory ? Ok : import.Outcome == ImportOutcome.Fails ? Problem : Note, "Raft data", import.Text);
        else if (HasRaftData) Add(Note, "Raft data", "is not carried over: other servers or a snapshot fill the new data directory");
    }

    /// <summary>Reports what will stop working, and how a server moves. Call after <see cref="InspectData"/>.</summary>
    /// <param name="config">Null if it is not known.</param>
    public void InspectState(ClusterInspection state, ConsulData data, AgentConfig? config)
    {
        const string Topic = "cluster state";
        if (state.Problem is { } problem) Add(Problem, Topic, problem);
        foreach (string note in state.Notes) Add(Note, Topic, note);
        long kvLimit = MemoryBudget.Process.GetKvStoreLimit(config?.Limits.KvMaxStoreSize ?? 0);
        if (config is not { Server.Enabled: false } && KvLimits.DescribeShortage(state.KvBytes, kvLimit) is { } shortage)
            Add(Note, "memory", $"with the memory that this command has, {shortage}");
        if (KeepsDirectory && config is not null) InspectDisabledFeatures(config, state.Compatibility);
        if (!HasRaftData) return;
        NeedsSnapshot = data.HasServerMetadata || state.Compatibility.IsFromNewerConsul;
        if (NeedsSnapshot)
        {
            Add(Note, "version", "this server runs Consul 1.11 or later, which cannot share a Raft cluster with Consul.Fast");
            if (config is not null) InspectMeshDefault(config, state.Compatibility.UsesMesh);
            if (config is { Connect.PeeringEnabled: false } && state.Compatibility.UsesPeering)
                Add(Note, "peering", SnapshotCompatibility.PeeringDisabled);
        }
        else if (data.IsMember)
        {
            Add(Note, "membership", "the server has not left its cluster; stop it with \"consul leave\" only if "
                + "it runs Consul 1.10 or earlier, and moves to a new data directory while the other servers run");
        }
    }

    private void InspectDisabledFeatures(AgentConfig config, SnapshotCompatibility state)
    {
        if (state.UsesMesh && !config.Connect.Enabled) Add(Note, "service mesh", SnapshotCompatibility.MeshDisabled);
        if (state.UsesPeering && !config.Connect.PeeringEnabled) Add(Note, "peering", SnapshotCompatibility.PeeringDisabled);
    }

    /// <summary>Consul 1.14 and later enable the mesh by default, so their files need not mention it.</summary>
    private void InspectMeshDefault(AgentConfig config, bool isInUse)
    {
        const string Topic = "service mesh";
        if (config.Connect.Enabled || (_source?["connect"] as ConfigObject)?["enabled"] is not null) return;
        if (config.Connect.CaProvider is { Length: > 0 } provider && !CaProviders.IsSupported(provider))
        {
            Add(Problem, Topic, $"the CA could not sign certificates: connect.ca_provider = {GoText.Quote(provider)} is "
                + $"not supported; first rotate the cluster to the provider {CaProviders.Supported}");
        }
        else
        {
            Add(isInUse ? Problem : Note, Topic, "Consul 1.14 and later enable it by default, but Consul.Fast's CA would sign no "
                + "certificates with these files; set connect.enabled = true");
        }
    }

    private void InspectJoin(AgentConfig config)
    {
        const string Topic = "join";
        string[] addresses = [.. config.Join.RetryLan, .. config.Join.StartLan];
        foreach ((string pool, IReadOnlyList<string> list) in new[] { ("retry_join", addresses), ("retry_join_wan", config.Join.RetryWan) })
        {
            string[] errors = [.. list.Select(static entry => JoinEntry.Parse(entry)?.Error).OfType<string>()];
            if (errors.Length == 0) continue;
            Add(errors.Length == list.Count ? Problem : Note, Topic, $"{pool} has an unusable cloud auto-join entry: {errors[0]}");
        }

        if (!config.Server.Enabled || KeepsDirectory) return;
        if (config.Server.Bootstrap && addresses.Length > 0)
            Add(Problem, Topic, StrayBootstrap);
        else if (config.Server.Bootstrap)
            Add(Note, Topic, "no other server can fill a new data directory: keep this one, or restore a snapshot");
        else if (addresses.Length == 0)
            Add(Note, Topic, "retry_join is not set; with a new data directory, the server must be told where the others are");
    }

    private void InspectNodeId(ConsulData data, AgentConfig? config)
    {
        const string Topic = "node ID";
        if (config is { Node.Id.Length: > 0 }) Add(Ok, Topic, $"{config.Node.Id}, from the configuration");
        else if (!data.Files.TryGetValue(ConsulData.NodeIdFile, out byte[]? content))
            Add(Problem, Topic, $"{data.Root} has no node-id file; set -data-dir to the directory that Consul uses");
        else if (Encoding.UTF8.GetString(content).Trim() is var id && UuidText.CheckStrict(id.ToLowerInvariant()) is null)
            Add(Ok, Topic, id);
        else Add(Problem, Topic, $"{Path.Combine(data.Root, ConsulData.NodeIdFile)} does not hold a UUID");
    }

    private void InspectTokens(ConsulData data, AgentConfig? config)
    {
        const string Topic = "ACL tokens";
        AclTokens tokens = new TokenFile(data.Root).Read(out string? error);
        string kinds = string.Join(", ", AgentTokenKind.All.Where(kind => kind.Get(tokens).Length > 0).Select(static kind => kind.Name));
        if (error is not null) Add(Problem, Topic, error);
        else if (kinds.Length > 0 && config is { Acl.EnableTokenPersistence: false })
            Add(Note, Topic, $"persisted ({kinds}), but ignored until acl.enable_token_persistence is set");
        else if (kinds.Length > 0) Add(Ok, Topic, $"persisted: {kinds}");
        else if (config is { Acl: { AppliedPolicy: "deny", Tokens: { Agent: "", Default: "" } }, AutoConfig.Enabled: false })
            Add(Note, Topic, "no agent token is configured or persisted; a token set through the API must be set again after the move");
        else Add(Ok, Topic, "none are persisted");
    }

    private void InspectKeyring(ConsulData data, string file, string topic, AgentConfig? config)
    {
        if (!data.Files.ContainsKey(file))
        {
            Add(Ok, topic, "none is persisted");
            return;
        }

        string path = Path.Combine(data.Root, file);
        if (KeyringFile.Read(path, out string error) is not { Primary: GossipKey primary } keyring)
            Add(Problem, topic, $"{path}: {error}");
        else if (config is not null && config.Gossip.EncryptKey != primary.ToBase64())
            Add(Note, topic, "the primary key is not the encrypt setting, so the agent cannot join without this keyring");
        else Add(Ok, topic, keyring.Keys.Length == 1 ? "1 key" : $"{keyring.Keys.Length} keys");
    }

    private void Add(string level, string topic, string text) => _rows.Add([level, topic, text]);
}
