using Consul.Fast.Daemon.Config.Definitions;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Import;

namespace Consul.Fast.Daemon.Config.Build;

/// <summary>Builds the runtime configuration from the merged sources: defaults, derived values, validation.</summary>
internal sealed class ConfigBuilder
{
    private readonly ConfigObject _merged;
    private readonly ConfigReader _reader;
    private readonly ConfigEnvironment _environment;
    private readonly bool _devMode;

    public ConfigBuilder(ConfigObject merged, bool devMode, ConfigEnvironment environment)
    {
        _merged = merged;
        _reader = new ConfigReader(merged, environment, devMode);
        _environment = environment;
        _devMode = devMode;
    }

    /// <summary>Whether a default may depend on Consul's Raft data in the data directory, or on the record of its import.</summary>
    public bool MayImport { get; init; }

    public IReadOnlyList<string> Warnings => _reader.Warnings;

    /// <inheritdoc cref="ConfigReader.IgnoredKeys"/>
    public IReadOnlyList<string> IgnoredKeys => _reader.IgnoredKeys;

    /// <summary>Configured keys that have no effect because their feature is not implemented.</summary>
    public IReadOnlyList<string> NotYetEffective => UnimplementedSettings.Find(_merged, _reader.Explicit);

    /// <param name="definitionsOnly">Whether only the service and check definitions will be used.</param>
    /// <exception cref="ConfigException">The first error found, or all invalid values in one message.</exception>
    public AgentConfig Build(bool definitionsOnly)
    {
        ConfigValidator.CheckPaths(_merged);
        ApiVersion? imported = FindImportedApiVersion();
        ApiVersion version = imported ?? ReadApiVersion();
        var addressBuilder = new AddressBuilder(_reader, _environment.Interfaces);
        PortConfig ports = addressBuilder.BuildPorts(version);
        AddressConfig addresses = addressBuilder.Build(ports);
        var sections = new SectionBuilder(_reader, _environment, _devMode);
        var config = new AgentConfig
        {
            ApiVersion = version,
            Ports = ports,
            Addresses = addresses,
            Node = sections.Node(),
            Server = sections.Server(version),
            Raft = sections.Raft(),
            Autopilot = sections.Autopilot(),
            SnapshotSchedule = sections.SnapshotSchedule(),
            KvReplication = KvReplicationSection.Read(_reader),
            Checks = sections.Checks(),
            ExternalChecks = ExternalCheckSection.Read(_reader),
            Gossip = sections.Gossip(),
            Join = sections.Join(version),
            Tls = sections.Tls(),
            Acl = new AclBuilder(_reader).Build(),
            Connect = sections.Connect(version),
            AutoEncrypt = sections.AutoEncrypt(),
            AutoConfig = AutoConfigSection.Read(_reader, _environment.IntroToken),
            AutoRenew = AutoRenewSection.Read(_reader),
            Logging = sections.Logging(),
            Audit = AuditSection.Read(_reader),
            Dns = InterfaceSections.Dns(_reader),
            DatacenterGroups = DatacenterGroupsSection.Read(_reader),
            Http = InterfaceSections.Http(_reader, addresses),
            Limits = InterfaceSections.Limits(_reader, version),
            Telemetry = InterfaceSections.Telemetry(_reader, version),
            Ui = InterfaceSections.Ui(_reader),
            ServiceDefinitions = [.. Blocks("services").Select(DefinitionReader.ServiceDefinition)],
            CheckDefinitions = [.. Blocks("checks").Select(DefinitionReader.CheckType)],
            BootstrapEntries = BootstrapEntries.Read(_reader),
            Watches = [.. _reader.List("watches").Cast<ConfigObject>().Select(ConfigBlock.ToFreeMap)],
        };
        ConfigValidator.Check(config, _reader);
        LaterSettings.Check(_reader);
        if (_reader.Errors.Count > 0) throw new ConfigException(ErrorList.Format(_reader.Errors));
        ServiceValidator.Check(config.ServiceDefinitions);
        ConfigValidator.CheckRoles(config, _reader);
        if (!definitionsOnly) AutoConfigSection.Check(config, _reader.Warnings);
        if (!definitionsOnly) AutoRenewSection.Check(config);
        if (!definitionsOnly) UnimplementedSecuritySettings.Check(_reader);
        config = JoinTokenSettings.LimitBootstrap(config);
        ConfigWarnings.Add(config, _reader.Explicit);
        return WithBootstrap(config) with { StartError = imported is null ? Preset.FindLostTls(config, _reader) : null };
    }

    private ApiVersion? FindImportedApiVersion()
    {
        // With the usual default, the mesh of a state that was imported from a newer Consul would be off.
        bool isOpen = MayImport && _merged["api_version"] is null && _merged["server"] is true && !_devMode;
        return isOpen && _reader.Text("data_dir") is { Length: > 0 } directory && DataLayout.UsesNewestApi(directory)
            ? ApiVersion.V121 : null;
    }

    private ApiVersion ReadApiVersion()
    {
        string name = _reader.Text("api_version");
        return ApiVersion.Find(name) ?? throw new ConfigException(ApiVersion.DescribeInvalid("api_version", name));
    }

    private IEnumerable<BlockFields> Blocks(string key) =>
        _reader.List(key).Cast<ConfigObject>().Select(block => new ConfigBlock(block, _reader));

    /// <summary>A single expected server is the same as bootstrap mode.</summary>
    private static AgentConfig WithBootstrap(AgentConfig config) => config.Server.BootstrapExpect != 1 ? config
        : config with { Server = config.Server with { Bootstrap = true, BootstrapExpect = 0 } };
}
