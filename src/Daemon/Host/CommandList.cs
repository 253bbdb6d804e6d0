using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Cli.Acl;
using Consul.Fast.Daemon.Cli.Bench;
using Consul.Fast.Daemon.Cli.Catalog;
using Consul.Fast.Daemon.Cli.Certificates;
using Consul.Fast.Daemon.Cli.ConfigEntries;
using Consul.Fast.Daemon.Cli.Connect;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Cli.Debug;
using Consul.Fast.Daemon.Cli.Doctor;
using Consul.Fast.Daemon.Cli.Execution;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Cli.Intentions;
using Consul.Fast.Daemon.Cli.Kv;
using Consul.Fast.Daemon.Cli.Locking;
using Consul.Fast.Daemon.Cli.Login;
using Consul.Fast.Daemon.Cli.Migrate;
using Consul.Fast.Daemon.Cli.Operator;
using Consul.Fast.Daemon.Cli.Peering;
using Consul.Fast.Daemon.Cli.Services;
using Consul.Fast.Daemon.Cli.Snapshot;
using Consul.Fast.Daemon.Cli.Troubleshoot;
using Consul.Fast.Daemon.Watch;

namespace Consul.Fast.Daemon.Host;

/// <summary>All CLI commands. Register a new command by adding a line here.</summary>
internal static class CommandList
{
    public static IReadOnlyList<ICommand> All() =>
    [
        .. AccessControl(),
        new AgentCommand(static context => new AgentProcess(context)),
        new BenchCommand(),
        .. Records(),
        .. Mesh(),
        new DebugCommand(),
        new AnswerDiffCommand(),
        new StateDiffCommand(),
        new DoctorCommand(),
        new EventCommand(),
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
        Group("intention", "Interact with Connect service intentions", "Intentions control which services may connect to each other."),
        new IntentionCheckCommand(),
        new IntentionCreateCommand(),
        new IntentionDeleteCommand(),
        new IntentionGetCommand(),
        new IntentionListCommand(),
        new IntentionMatchCommand(),
        new JoinCommand(),
        new KeygenCommand(),
        new KeyringCommand(),
        .. Keys(),
        new LeaveCommand(),
        new LockCommand(),
        new LoginCommand(),
        new LogoutCommand(),
        new MaintCommand(),
        new MembersCommand(),
        Group("migrate", "Move from Consul to Consul.Fast", "Checks a host before it moves from Consul, and shows a cluster's progress."),
        new MigrateCheckCommand(),
        new MigrateStatusCommand(),
        new MonitorCommand(),
        .. Operator(),
        .. Peering(),
        new ReloadCommand(),
        new RttCommand(),
        .. Services(),
        Group("snapshot", "Saves, restores and inspects snapshots of Consul server state", "Manages server state snapshots."),
        new SnapshotDecodeCommand(),
        new SnapshotInspectCommand(),
        new SnapshotRestoreCommand(),
        new SnapshotSaveCommand(),
        new SnapshotVerifyCommand(),
        Group("tls", "Builtin helpers for creating CAs and certificates", "Creates TLS certificates for Consul agents."),
        Group("tls ca", "Helpers for CAs", "Creates certificate authorities."),
        new TlsCaCreateCommand(),
        Group("tls cert", "Helpers for certificates", "Creates certificates signed by a CA."),
        new TlsCertCreateCommand(),
        new TlsCertRenewCommand(),
        Group("troubleshoot", "Tools for finding connectivity problems", "Finds connectivity problems between hosts."),
        new TroubleshootPortsCommand(),
        new ValidateCommand(),
        new VersionCommand(),
        new WatchCommand(),
    ];

    private static IReadOnlyList<ICommand> Operator() =>
    [
        Group("operator", "Provides cluster-level tools for Consul operators", "Tools for cluster operators."),
        Group("operator autopilot", "Provides tools for modifying Autopilot configuration",
            "Tools for Autopilot, which manages the servers of a cluster."),
        new OperatorAutopilotGetConfigCommand(),
        new OperatorAutopilotSetConfigCommand(),
        new OperatorAutopilotStateCommand(),
        Group("operator kv-history", "Manages the prefixes that have KV history", "History rules retain the previous versions of keys."),
        new HistoryRuleDeleteCommand(),
        new HistoryRuleListCommand(),
        new HistoryRuleSetCommand(),
        Group("operator raft", "Provides tools for the Raft subsystem", "Tools for the state of Consul's Raft subsystem."),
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
        Group("peering", "Create and manage peerings with other clusters", "A peering shares chosen services with an independent cluster."),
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
        Group("services", "Interact with services", "This command has subcommands for interacting with the services of an agent."),
        new ServicesDeregisterCommand(),
        new ServicesExportCommand(),
        new ServicesExportedServicesCommand(),
        new ServicesRegisterCommand(),
    ];

    private static IReadOnlyList<ICommand> Records() =>
    [
        Group("catalog", "Interact with the catalog", "This command has subcommands for interacting with Consul's catalog."),
        new CatalogDatacentersCommand(),
        new CatalogNodesCommand(),
        new CatalogServicesCommand(),
        Group("checks", "Shows and runs the health checks of an agent", "This command has subcommands for the health checks of one agent."),
        new ChecksListCommand(),
        new ChecksRunCommand(),
        Group("config", "Interact with Consul's Centralized Configurations", "Manages cluster-wide configuration entries."),
        new ConfigDeleteCommand(),
        new ConfigListCommand(),
        new ConfigReadCommand(),
        new ConfigWriteCommand(),
    ];

    private static IReadOnlyList<ICommand> Mesh() =>
    [
        Group("connect", "Interact with Consul Connect", "This command has subcommands for interacting with the service mesh."),
        Group(
            "connect ca", "Interact with the Consul Connect Certificate Authority (CA)", "The mesh's certificate authority."),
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
        Group("acl", "Interact with Consul's ACLs", "This command has subcommands for interacting with Consul's ACLs."),
        Group("acl auth-method", "Manage Consul's ACL auth methods", "Auth methods are identity providers whose users can log in."),
        new AuthMethodCreateCommand(),
        new AuthMethodDeleteCommand(),
        new AuthMethodListCommand(),
        new AuthMethodReadCommand(),
        new AuthMethodUpdateCommand(),
        Group("acl binding-rule", "Manage Consul's ACL binding rules", "Binding rules determine a user's permissions at login."),
        new BindingRuleCreateCommand(),
        new BindingRuleDeleteCommand(),
        new BindingRuleListCommand(),
        new BindingRuleReadCommand(),
        new BindingRuleUpdateCommand(),
        new AclBootstrapCommand(),
        new AclExplainCommand(),
        Group("acl policy", "Manage Consul's ACL policies", "This command has subcommands for managing Consul's ACL policies."),
        new AclDeleteCommand(AclKind.Policy),
        new AclListCommand(AclKind.Policy),
        new AclReadCommand(AclKind.Policy),
        new PolicyCreateCommand(),
        new PolicyUpdateCommand(),
        Group("acl role", "Manage Consul's ACL roles", "This command has subcommands for managing Consul's ACL roles."),
        new AclDeleteCommand(AclKind.Role),
        new AclListCommand(AclKind.Role),
        new AclReadCommand(AclKind.Role),
        new RoleCreateCommand(),
        new RoleUpdateCommand(),
        new AclSetAgentTokenCommand(),
        Group("acl templated-policy", "Inspect ACL templated policies", "Templated policies are built-in rules for common uses."),
        new TemplatedPolicyListCommand(),
        new TemplatedPolicyPreviewCommand(),
        new TemplatedPolicyReadCommand(),
        Group("acl token", "Manage Consul's ACL tokens", "This command has subcommands for managing Consul's ACL tokens."),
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
        Group("kv", "Interact with the key-value store", "This command has subcommands for interacting with the key-value store."),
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
