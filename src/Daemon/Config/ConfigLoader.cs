using Consul.Fast.Daemon.Config.Build;
using Consul.Fast.Daemon.Config.Image;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Config.Origins;
using Consul.Fast.Daemon.Config.Schema;
using Consul.Fast.Daemon.Config.Sources;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Config;

/// <summary>The configuration sources given on the command line; null means that an option was not given.</summary>
/// <param name="Flags">Flag values, not yet decoded.</param>
/// <param name="Files">Files and directories in order.</param>
/// <param name="DefinitionsOnly">Only the service and check definitions are used; no agent will run with this configuration.</param>
internal sealed record ConfigInput(
    ConfigObject Flags, IReadOnlyList<string> Files, string? Format, IReadOnlyList<string> Hcl, bool? Dev, bool DefinitionsOnly = false)
{
    /// <summary>Settings received from the servers, not yet decoded. Every local source overrides them.</summary>
    public ConfigObject? FromServers { get; init; }

    /// <inheritdoc cref="ConfigBuilder.MayImport"/>
    public bool MayImport { get; init; } = true;

    /// <summary>The <c>-set</c> flags, in order.</summary>
    public IReadOnlyList<SettingAssignment> Assignments { get; init; } = [];
}

/// <param name="Warnings">Warnings to print or log; they do not affect the configuration.</param>
/// <param name="NotYetEffective">Keys that request a feature that is not implemented.</param>
/// <param name="Source">All sources merged; templates are not evaluated and defaults are not filled in.</param>
/// <param name="Environment">The host environment used for this load.</param>
internal sealed record LoadedConfig(
    AgentConfig Config, IReadOnlyList<string> Warnings, IReadOnlyList<string> NotYetEffective, ConfigObject Source,
    ConfigEnvironment Environment)
{
    /// <summary>The sources, in ascending order of precedence.</summary>
    public IReadOnlyList<ConfigLayer> Layers { get; init; } = [];

    /// <summary>The environment variables whose values contain secret settings.</summary>
    public IReadOnlyList<string> SecretVariables { get; init; } = [];
}

/// <summary>
/// Loads the configuration from all sources. Flags override the environment, and the environment overrides files; lists are concatenated.
/// </summary>
internal static class ConfigLoader
{
    private const string HelmWarning = "api_version is not set, but the Helm chart's controllers need \"1.21\": "
        + "set it in server.extraConfig and client.extraConfig, as examples/helm/values.yaml does";

    /// <summary>
    /// Keys that determine the agent's place in the cluster, so falling back from an empty value to the default gets a warning.
    /// </summary>
    private static readonly string[] EssentialKeys = ["datacenter", "bind_addr"];

    /// <param name="inspect">Receives the merged settings before they are validated.</param>
    /// <exception cref="ConfigException">The configuration is invalid.</exception>
    public static LoadedConfig Load(
        ConfigInput input, ConfigEnvironment environment, Action<IReadOnlyList<EffectiveSetting>>? inspect = null)
    {
        var warnings = new List<string>();
        try
        {
            return Load(input, environment.Snapshot(), warnings, inspect);
        }
        catch (ConfigException e) when (warnings.Count > 0)
        {
            // Include the warnings: a skipped file or an unrecognized variable often explains a missing setting.
            throw new ConfigException($"{e.Message.TrimEnd('\n')}\n{string.Join('\n', warnings)}", e);
        }
    }

    private static LoadedConfig Load(
        ConfigInput input, ConfigEnvironment environment, List<string> warnings, Action<IReadOnlyList<EffectiveSetting>>? inspect)
    {
        var variables = new EnvironmentSource(environment.Variables, warnings);
        ConfigLayer variableValues = variables.Read();
        if (environment.Variables.Keys.Any(static name => name.StartsWith("HCP_", StringComparison.Ordinal)))
            warnings.Add("HCP_* variables have no effect: this binary does not connect to HCP");
        bool devMode = input.Dev ?? variables.Dev() ?? false;
        string format = input.Format ?? variables.Format() ?? "";

        string[] paths = [.. variables.ConfigFiles(), .. input.Files];
        List<string> skipped = [];
        var image = new ImageVariables(environment.Variables) { IsRunAsConsul = environment.IsRunAsConsul };
        (string Name, string Reason)[] ignored = [.. image.FindIgnored()];
        warnings.AddRange(ignored.Select(static each => $"{EnvironmentSource.Describe(each.Name)}: {each.Reason}"));
        var imageFiles = image.IsImage ? new ImageFiles(image, warnings) : null;
        ConfigLayer[] files = [.. imageFiles?.Read(paths, format, Skip) ?? FileSource.Read(paths, format, Skip)];
        List<ConfigLayer> layers = Arrange(input, files, variableValues, variables.Hcl());
        bool hasDataDir = layers.Exists(static layer => layer.Sets("data_dir"));
        if (paths.Length > 0 && files.Length == 0 && !hasDataDir && !devMode && !input.DefinitionsOnly)
            warnings.Add($"{string.Join(", ", paths)} has no configuration file. To create one for each host, run: consul-fast init -h");
        var imageSettings = new ImageSettings(image, environment, warnings);
        if (image.IsImage) imageSettings.AppendTo(layers, devMode);
        if (JoinTokenSettings.CreateLayer(layers, environment, devMode) is { } implied) layers.Insert(0, implied);
        ConfigObject merged = SourceMerger.Merge(layers, warnings);
        layers.Insert(0, Preset.CreateLayer(new ConfigReader(merged, environment, devMode)));
        AclBuilder.AddImpliedKeys(merged);
        NearMiss[] nearMisses = FindNearMisses(merged, layers, environment, devMode);
        warnings.AddRange(nearMisses.Select(static each => each.Warning));
        inspect?.Invoke(SettingOrigins.Trace(merged, layers, environment));

        var builder = new ConfigBuilder(merged, devMode, environment) { MayImport = input.MayImport && !input.DefinitionsOnly };
        AgentConfig config = builder.Build(input.DefinitionsOnly);
        string? unreadFile = FindUnreadFile(skipped.Where(paths.Contains), config.ApiVersion);
        if (unreadFile is not null && config.ApiVersion.RejectsUnknownConfigFormat) throw new ConfigException(unreadFile);
        warnings.AddRange(builder.Warnings);
        if (variables.IsHelmImage && !input.DefinitionsOnly && merged["api_version"] is null && config.ApiVersion != ApiVersion.V121)
            warnings.Add(HelmWarning);
        warnings.AddRange(EssentialKeys.Where(key => merged[key] is null && layers.Exists(layer => layer.Values[key] is ""))
            .Select(static key => $"{key} is empty and is treated as unset"));
        IReadOnlyList<string> enterprise = KeysByEffect.Find(merged, KeyEffect.Enterprise);
        warnings.AddRange(enterprise.Select(Enterprise));
        IReadOnlyList<string> notYet = builder.NotYetEffective;
        config = config with
        {
            WithoutEffect = [.. notYet, .. enterprise, .. builder.IgnoredKeys, .. UnusedInput.FindKeys(merged, layers)],
            IgnoredSources =
            [
                .. variables.Ignored.Concat(ignored.Select(static each => each.Name)).Select(EnvironmentSource.Describe),
                .. imageSettings.Ignored,
                .. nearMisses.Select(static each => each.Source),
                .. UnusedInput.FindFiles(skipped, merged, variables.ValueFiles).Select(static file => $"file {file}"),
            ],
        };
        string? omission = new OmittedSettings(image, imageSettings, layers, config).FindError(imageFiles?.Omitted ?? []);
        string? gap = new MissingProtections(merged, layers).FindError(config, environment.Variables)
            ?? JoinTokenSettings.FindStartError(config);
        config = config with { StartError = unreadFile ?? omission ?? gap ?? config.StartError };
        return new LoadedConfig(config, warnings, notYet, merged, environment)
        {
            Layers = layers,
            SecretVariables = [.. variables.WithSecrets, .. FindOtherSecretVariables(layers, environment)],
        };

        void Skip(string file)
        {
            skipped.Add(file);
            warnings.Add($"skipping file {file}, extension must be .hcl or .json, or config format must be set");
        }
    }

    /// <summary>Returns all sources in ascending order of precedence.</summary>
    private static List<ConfigLayer> Arrange(ConfigInput input, ConfigLayer[] files, ConfigLayer variables, ConfigLayer? variableHcl)
    {
        const string Servers = "the settings from the servers";
        var flags = new ConfigLayer(ConfigLayerKind.Flags, "flags", SourceDecoder.Decode(input.Flags, "flags"));
        var set = new ConfigLayer(ConfigLayerKind.SetFlags, "flag -set", SettingAssignment.Combine(input.Assignments, accumulates: true))
        {
            Assignments = input.Assignments,
        };
        List<ConfigLayer> layers = [];
        if (input.FromServers is { } received)
            layers.Add(new(ConfigLayerKind.Servers, Servers, SourceDecoder.Decode(received, Servers)));
        // Top-level lists come first, so that entries from flags precede entries from files in a concatenated list.
        layers.AddRange(TopLevelLists(flags, wanted: true), TopLevelLists(set, wanted: true), TopLevelLists(variables, wanted: true));
        layers.AddRange(files);
        layers.Add(TopLevelLists(variables, wanted: false));
        if (variableHcl is not null) layers.Add(variableHcl);
        layers.AddRange(TopLevelLists(flags, wanted: false), TopLevelLists(set, wanted: false));
        layers.AddRange(input.Hcl.Select(
            static (text, i) => new ConfigLayer(ConfigLayerKind.HclFlag, "flag -hcl", FileSource.ParseFragment(text, $"flags-{i}.hcl"))));
        return layers;
    }

    /// <summary>Also removes the tokens from <paramref name="merged"/> that must not grant access.</summary>
    private static NearMiss[] FindNearMisses(ConfigObject merged, List<ConfigLayer> layers, ConfigEnvironment environment, bool devMode) =>
    [
        .. layers.SelectMany(static layer => layer.Assignments).Select(static each => each.NearMiss).OfType<NearMiss>().Distinct(),
        .. ShortVariables.Find(environment.Variables, merged, devMode),
        .. SecretReferences.Remove(merged, () => SettingOrigins.Trace(merged, layers, environment)),
        .. new MissingProtections(merged, layers).FindForgottenAclSwitch(),
    ];

    /// <summary>An empty file, such as <c>/dev/null</c> in place of an optional one, has no setting that could be missed.</summary>
    /// <param name="skipped">The skipped files that the operator has named.</param>
    private static string? FindUnreadFile(IEnumerable<string> skipped, ApiVersion version) =>
        skipped.Where(file => version.RejectsUnknownConfigFormat || !FileSource.IsEmpty(file))
            .Select(static file => $"file {file} has unknown extension; rename it to end in .hcl or .json, or set -config-format")
            .FirstOrDefault();

    private static IEnumerable<string> FindOtherSecretVariables(List<ConfigLayer> layers, ConfigEnvironment environment)
    {
        if (environment.IntroToken.Length > 0) yield return ConfigEnvironment.IntroTokenVariable;
        foreach (ConfigLayer layer in layers)
        {
            if (layer.Variable is { } name && SettingSecrets.AreIn(layer.Values)) yield return name;
        }
    }

    private static string Enterprise(string key) => $"\"{key}\" is a Consul Enterprise configuration and will have no effect";

    private static ConfigLayer TopLevelLists(ConfigLayer layer, bool wanted)
    {
        var result = new ConfigObject();
        foreach ((string name, object? value) in layer.Values.Pairs)
        {
            bool isList = SchemaNode.Root.Find(name)?.Key.Type == KeyType.StringList;
            if (isList == wanted) result[name] = value;
        }

        return layer with { Values = result };
    }
}
