using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli;

/// <summary>Installs and uninstalls completion in the user's shell startup files. Packages ship their own completion files.</summary>
/// <param name="home">The user's home directory.</param>
/// <param name="program">The path of the binary.</param>
/// <param name="name">The command to complete.</param>
internal sealed class ShellFiles(string home, string program, string name)
{
    public const string InstallFlag = "-autocomplete-install";
    public const string UninstallFlag = "-autocomplete-uninstall";

    private static readonly string[] s_bash = [".bashrc", ".bash_profile", ".bash_login", ".profile"];

    public static ShellFiles ForUser(CommandContext context)
    {
        string path = Environment.ProcessPath ?? context.Program;
        string command = context.Program == ProgramName.Consul ? context.Program : Path.GetFileName(path);
        return new ShellFiles(context.Environment("HOME") ?? "", path, command);
    }

    /// <summary>Updates the files of every shell found. As in Consul, a file that needs no change is an error.</summary>
    public int Run(string flag, CommandContext context)
    {
        (string File, string[] Lines)[] targets = [.. Targets()];
        if (targets.Length == 0) return context.Fail($"Did not find any shells to install in {home}");
        int exit = ExitCode.Success;
        foreach ((string file, string[] lines) in targets)
        {
            if ((flag == InstallFlag ? Install(file, lines) : Uninstall(file, lines)) is { } error) exit = context.Fail(error);
        }

        return exit;
    }

    private IEnumerable<(string File, string[] Lines)> Targets()
    {
        // Quoted twice, because the shell evaluates the completion command again when it runs it.
        string command = ShellText.Quote(program);
        if (s_bash.Select(file => Path.Combine(home, file)).FirstOrDefault(File.Exists) is { } bash)
            yield return (bash, [ShellText.Command($"complete -C {command} {name}")]);
        string zsh = Path.Combine(home, ".zshrc");
        if (File.Exists(zsh))
        {
            yield return (
                zsh, ["autoload -U +X bashcompinit && bashcompinit", ShellText.Command($"complete -o nospace -C {command} {name}")]);
        }

        string fish = Path.Combine(home, ".config", "fish");
        if (Directory.Exists(fish))
        {
            yield return (
                Path.Combine(fish, "completions", $"{name}.fish"),
                [ShellText.Command($"complete -c {name} -f -a {$"(env COMP_LINE=(commandline -cp) {command})"}")]);
        }
    }

    private static string? Install(string file, string[] lines)
    {
        string[] present = File.Exists(file) ? File.ReadAllLines(file) : [];
        if (present.Contains(lines[^1])) return $"already installed in {file}";
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        string text = present.Length == 0 ? "" : File.ReadAllText(file);
        string gap = text.Length == 0 || text.EndsWith('\n') ? "" : "\n";
        File.AppendAllText(file, $"{gap}{string.Join('\n', lines.Except(present))}\n");
        return null;
    }

    private static string? Uninstall(string file, string[] lines)
    {
        string[] present = File.Exists(file) ? File.ReadAllLines(file) : [];
        if (!present.Contains(lines[^1])) return $"not installed in {file}";
        string[] rest = [.. present.Where(line => line != lines[^1])];
        if (rest.Length == 0) File.Delete(file);
        else File.WriteAllText(file, string.Join('\n', rest) + "\n");
        return null;
    }
}
