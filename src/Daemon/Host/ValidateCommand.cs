using Consul.Fast.Daemon.Agent;
using Consul.Fast.Daemon.Cli;
using Consul.Fast.Daemon.Config;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Config.Origins;
using Consul.Fast.Daemon.Config.Sources;

namespace Consul.Fast.Daemon.Host;

/// <summary><c>consul validate</c>: validates configuration files as an agent would, without starting an agent.</summary>
internal sealed class ValidateCommand : FlagCommand
{
    private readonly Flag<string> _format;
    private readonly Flag<bool> _quiet;
    private readonly Flag<bool> _strict;

    public ValidateCommand()
    {
        _format = Flags.String("config-format", "Parses every file as hcl or as json, whatever its name.");
        _quiet = Flags.Bool("quiet", "Prints only errors.");
        _strict = Flags.Bool("strict", "Also fails if a file or a key is ignored.");
    }

    public override string Name => "validate";

    public override string Synopsis => "Checks configuration files without starting an agent";

    protected override string Usage => """
        Usage: consul-fast validate [options] FILE_OR_DIRECTORY...

          Loads the files and directories as one configuration, and reports errors and
          warnings. Pass everything that the agent loads, because settings depend on
          each other. To include an agent's flags and environment variables, use "agent
          -validate".

          Unusable TLS files cause only a warning, because a configuration is often
          validated on a host that does not have them.

          The exit code is 0 if the configuration is valid, and 1 otherwise.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => Task.FromResult(Execute(arguments, context));

    private int Execute(string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) return context.Fail("Must specify at least one config file or directory");
        if (_format.Value is not ("" or "hcl" or "json")) return context.Fail("-config-format must be either 'hcl' or 'json");
        try
        {
            // Only files are validated here, not the environment variables that also configure an agent.
            ConfigEnvironment environment = ConfigEnvironment.ForHost();
            LoadedConfig loaded = ConfigLoader.Load(
                new ConfigInput(new ConfigObject(), arguments, _format.Value, [], Dev: null), environment);
            string[] startupErrors = StartupChecks.DryRun(loaded.Config);
            var preflight = ConfigPreflight.Run(loaded.Config);
            string[] errors = [.. startupErrors, .. preflight.Errors, .. _strict.Value ? UnusedInput.Describe(loaded.Config) : []];
            if (errors.Length > 0) return context.Fail($"Config validation failed: {ErrorList.Format(errors)}");
            if (_quiet.Value) return ExitCode.Success;
            string[] warnings = [.. loaded.Warnings, .. preflight.Warnings, .. EffectNotes.Describe(loaded)];
            foreach (string warning in warnings) context.Error.WriteLine(warning);
            // The agent may have further sources, and a reload accepts these files.
            if (loaded.Config.StartError is { } obstacle) context.Error.WriteLine($"No agent starts with these files alone: {obstacle}");
            context.Out.WriteLine("Configuration is valid!");
            return ExitCode.Success;
        }
        catch (ConfigException e)
        {
            return context.Fail($"Config validation failed: {e.Message}");
        }
    }
}
