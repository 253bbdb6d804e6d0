using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Cli.Bench;
using Consul.Fast.Daemon.Cli.Catalog;
using Consul.Fast.Daemon.Cli.Certificates;
using Consul.Fast.Daemon.Cli.ConfigEntries;
using Consul.Fast.Daemon.Cli.Connect;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Cli.Debug;
using Consul.Fast.Daemon.Cli.Demo;
using Consul.Fast.Daemon.Cli.Doctor;
using Consul.Fast.Daemon.Cli.Execution;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Cli.Intentions;
using Consul.Fast.Daemon.Cli.JoinTokens;
using Consul.Fast.Daemon.Cli.Kv;
using Consul.Fast.Daemon.Cli.Locking;
using Consul.Fast.Daemon.Cli.Login;
using Consul.Fast.Daemon.Cli.Migrate;
using Consul.Fast.Daemon.Cli.Operator;
using Consul.Fast.Daemon.Cli.Peering;
using Consul.Fast.Daemon.Cli.Services;
using Consul.Fast.Daemon.Cli.Snapshot;
using Consul.Fast.Daemon.Cli.Systemd;
using Consul.Fast.Daemon.Cli.Troubleshoot;
using Consul.Fast.Daemon.Watch;

namespace Consul.Fast.Daemon.Host;

/// <summary>All CLI commands. Register a new command by adding a line here.</summary>
internal static class CommandList
{
    public static IReadOnlyList<ICommand> All() =>
    [
        .. AccessControl(),
        CreateAgent(),
        new BenchCommand(),
        .. Records(),
        .. Mesh(),
        new DebugCommand(),
        new AnswerDiffCommand(),
        new StateDiffCommand(),
        new DemoCommand(),
        .. DemoControlCommand.CreateAll(),
        new DoctorCommand(),
        new EventCommand(),
        new ExampleCommand(),
        new ExecCommand(),
        new ForceLeaveCommand(),
        new InfoCommand(),
        new InitCommand(),
        new InitRenewCommand(),
        new InitRotateCaCommand(),
        new InitRotateTokenCommand(),
        new InitAddCommand(),
        new InitFederateCommand(),
        new InitRebuildCommand(),
        new InitRemoveCommand(),
        new InitSyncCommand(),
        Group("intention", "Manages which services may call which", "Intentions control which services may connect to each other."),
        new IntentionCheckCommand(),
        new IntentionCreateCommand(),
        new IntentionDeleteCommand(),
        new IntentionGetCommand(),
        new IntentionListCommand(),
        new IntentionMatchCommand(),
        new JoinCommand(),
        .. JoinTokens(),
        new KeygenCommand(),
        new KeyringCommand(),
        .. Keys(),
        new LeaveCommand(),
        new LockCommand(),
        new LoginCommand(),
        new LogoutCommand(),
        new MaintCommand(),
        new MembersCommand(),
        Group("migrate", "Helps with a move from Consul", "Checks a host before it moves from Consul, and shows a cluster's progress."),
        new MigrateCheckCommand(),
        new MigrateStatusCommand(),
        new MonitorCommand(),
        .. Operator(),
        .. Peering(),
        new ReloadCommand(),
        new RttCommand(),
        .. Services(),
        .. Snapshots(),
        Group("systemd", "Installs the agent as a systemd service", "The binary alone can install the service of the Debian package."),
        new SystemdInstallCommand(Environment.ProcessPath ?? ""),
        Group("tls", "Creates the certificates that secure agents", "These commands work on local files, and need no agent."),
        Group("tls ca", "Creates a CA for agent certificates", "The CA signs the certificates with which agents verify each other."),
        new TlsCaCreateCommand(),
        Group("tls cert", "Issues and renews agent certificates", "Creates certificates signed by a CA."),
        new TlsCertCreateCommand(),
        new TlsCertRenewCommand(),
        Group("troubleshoot", "Finds connectivity problems", "Finds connectivity problems between hosts."),
        new TroubleshootPortsCommand(),
        new ValidateCommand(),
        new VersionCommand(),
        new WatchCommand(),
    ];

    /// <summary>
    /// Returns at least the commands that the arguments can select. Creating all of them would take a fifth of a short command's CPU time.
    /// </summary>
    public static IReadOnlyList<ICommand> For(string[] args) => args.FirstOrDefault() switch
    {
        "acl" => AccessControl(),
        "agent" => [CreateAgent()],
        "catalog" or "checks" or "config" => Records(),
        "connect" => Mesh(),
        "kv" => Keys(),
        "operator" => Operator(),
        "peering" => Peering(),
        "services" => Services(),
        _ => All(),
    };

    private static AgentCommand CreateAgent() => new(static context => new AgentProcess(context));

    private static IReadOnlyList<ICommand> Operator() =>
    [
        Group("operator", "Examines and repairs the servers",
            "These commands concern a datacenter's servers, their load and their settings."),
        Group("operator autopilot", "Shows and tunes autopilot", "Autopilot promotes stable servers to voters, and removes dead ones."),
        new OperatorAutopilotGetConfigCommand(),
        new OperatorAutopilotSetConfigCommand(),
        new OperatorAutopilotStateCommand(),
        Group("operator kv-history", "Manages the prefixes that have KV history", "History rules retain the previous versions of keys."),
        new HistoryRuleDeleteCommand(),
        new HistoryRuleListCommand(),
        new HistoryRuleSetCommand(),
        Group("operator raft", "Shows and changes Raft's members and leader", "Raft replicates the state among a datacenter's servers."),
        new OperatorRaftListPeersCommand(),
        new OperatorRaftRaiseLevelCommand(),
        new OperatorRaftRecoverCommand(),
        new OperatorRaftRemovePeerCommand(),
        new OperatorRaftTransferLeaderCommand(),
        new OperatorTopCommand(),
        Group("operator usage", "Provides counts of the catalog's contents", "Counts of the catalog's contents."),
        new OperatorUsageInstancesCommand(),
    ];

    private static IReadOnlyList<ICommand> Peering() =>
    [
        Group("peering", "Creates and manages peerings with other clusters",
            "A peering shares chosen services with an independent cluster."),
        new PeeringDeleteCommand(),
        new PeeringEstablishCommand(),
        new PeeringExportedServicesCommand(),
        new PeeringGenerateTokenCommand(),
        new PeeringListCommand(),
        new PeeringReadCommand(),
        new PeeringResumeCommand(),
    ];

    private static IReadOnlyList<ICommand> Services() =>
    [
        Group("services", "Registers, inspects, removes and exports services", "An instance is registered with the agent on its node."),
        new ServicesDeregisterCommand(),
        new ServicesExportCommand(),
        new ServicesExportedServicesCommand(),
        new ServicesHealthCommand(),
        new ServicesRegisterCommand(),
    ];

    private static IReadOnlyList<ICommand> JoinTokens() =>
    [
        Group("join-token", "Manages the tokens with which clients join", "A client token admits client agents to a secured cluster."),
        new JoinTokenCreateCommand(),
        new JoinTokenDeleteCommand(),
        new JoinTokenListCommand(),
    ];

    private static IReadOnlyList<ICommand> Snapshots() =>
    [
        Group("snapshot", "Backs up, examines and restores the cluster's state", "A snapshot is a file with the whole replicated state."),
        new SnapshotDecodeCommand(),
        new SnapshotInspectCommand(),
        new SnapshotRestoreCommand(),
        new SnapshotSaveCommand(),
        new SnapshotVerifyCommand(),
    ];

    private static IReadOnlyList<ICommand> Records() =>
    [
        Group("catalog", "Lists datacenters, nodes and services", "The catalog is the servers' record of all nodes and their services."),
        new CatalogDatacentersCommand(),
        new CatalogNodesCommand(),
        new CatalogServicesCommand(),
        Group("checks", "Shows and runs the health checks of an agent", "Each agent runs the checks of its own node and services."),
        new ChecksListCommand(),
        new ChecksRunCommand(),
        Group("config", "Reads and writes config entries", "Manages cluster-wide configuration entries."),
        new ConfigDeleteCommand(),
        new ConfigListCommand(),
        new ConfigReadCommand(),
        new ConfigWriteCommand(),
    ];

    private static IReadOnlyList<ICommand> Mesh() =>
    [
        Group("connect", "Runs the service mesh's proxies and manages its CA",
            "The mesh connects services through proxies with mutual TLS."),
        Group("connect ca", "Configures and rotates the mesh CA", "The mesh's certificate authority."),
        new ConnectCaGetConfigCommand(),
        new ConnectCaRotateCommand(),
        new ConnectCaSetConfigCommand(),
        new ConnectEnvoyCommand(),
        new ConnectExposeCommand(),
        new ConnectProxyCommand(),
        new ConnectRedirectTrafficCommand(),
    ];

    private static IReadOnlyList<ICommand> AccessControl() =>
    [
        Group("acl", "Manages tokens and their permissions",
            "ACLs decide what a request may read and write, by the token that it carries."),
        Group("acl auth-method", "Manages the ways to log in", "Auth methods are identity providers whose users can log in."),
        new AuthMethodCreateCommand(),
        new AuthMethodDeleteCommand(),
        new AuthMethodListCommand(),
        new AuthMethodReadCommand(),
        new AuthMethodUpdateCommand(),
        Group("acl binding-rule", "Manages what a login grants", "Binding rules determine a user's permissions at login."),
        new BindingRuleCreateCommand(),
        new BindingRuleDeleteCommand(),
        new BindingRuleListCommand(),
        new BindingRuleReadCommand(),
        new BindingRuleUpdateCommand(),
        new AclBootstrapCommand(),
        new AclExplainCommand(),
        Group("acl policy", "Manages named sets of rules", "A policy's rules grant or deny access to keys, services and other resources."),
        new AclDeleteCommand(AclKind.Policy),
        new AclListCommand(AclKind.Policy),
        new AclReadCommand(AclKind.Policy),
        new PolicyCreateCommand(),
        new PolicyUpdateCommand(),
        Group("acl role", "Manages groups of policies and identities",
            "A role gives the same permissions to every token that links to it."),
        new AclDeleteCommand(AclKind.Role),
        new AclListCommand(AclKind.Role),
        new AclReadCommand(AclKind.Role),
        new RoleCreateCommand(),
        new RoleUpdateCommand(),
        new AclSetAgentTokenCommand(),
        Group("acl templated-policy", "Inspects ACL templated policies", "Templated policies are built-in rules for common uses."),
        new TemplatedPolicyListCommand(),
        new TemplatedPolicyPreviewCommand(),
        new TemplatedPolicyReadCommand(),
        Group("acl token", "Issues, changes and revokes tokens",
            "A token is a secret with the permissions of its policies, roles and identities."),
        new AclDeleteCommand(AclKind.Token),
        new AclListCommand(AclKind.Token),
        new TokenCloneCommand(),
        new TokenCreateCommand(),
        new TokenReadCommand(),
        new TokenUpdateCommand(),
        new AclTranslateRulesCommand(),
    ];

    private static ICommand[] Keys() =>
    [
        Group("kv", "Reads and writes keys and their history", "The KV store holds small values under names such as app/config."),
        new KvDeleteCommand(),
        new KvDiffCommand(),
        new KvExportCommand(),
        new KvGetCommand(),
        new KvHistoryCommand(),
        new KvImportCommand(),
        new KvPurgeCommand(),
        new KvPutCommand(),
        new KvRefreshCommand(),
        new KvRollbackCommand(),
        new KvUndoCommand(),
        new KvWatchCommand(),
    ];

    private static CommandGroup Group(string name, string synopsis, string description) => new(name, synopsis, "  " + description, All);
}
