using System.Text;
using Consul.Fast.Daemon.Files;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Net.Text;

namespace Consul.Fast.Daemon.Cli.Systemd;

/// <summary>
/// Writes the binary and the Debian package's service files, with another prefix in place of <c>/usr</c>. Every file is replaced
/// atomically, so a running agent is not disturbed. Methods throw <see cref="CommandException"/>.
/// </summary>
/// <param name="root">The directory that stands for <c>/</c>; empty for this host.</param>
/// <param name="output">Receives a line for each written file.</param>
internal sealed class ServiceInstallation(string root, string prefix, TextWriter output)
{
    private const string UnitPath = "/etc/systemd/system/consul-fast.service";
    private const string PackagedUnit = "lib/systemd/system/consul-fast.service";
    private const string Header = "# Written by \"consul-fast systemd install\". To change a setting, run: systemctl edit consul-fast\n";

    private const UnixFileMode Readable = PlatformFiles.PrivateFile | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode Executable = Readable | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private static readonly EmbeddedFiles s_package = new("package/");

    /// <summary>The script that creates the service's user and directories.</summary>
    public string PreparationScript => $"{prefix}/lib/consul-fast/prepare-host";

    /// <summary>Rejects a host whose unit belongs to the package or to the operator.</summary>
    public void CheckExistingUnit()
    {
        string packaged = $"{root}/usr/{PackagedUnit}", unit = root + UnitPath;
        if (File.Exists(packaged))
            throw new CommandException($"A package has installed {packaged}. Upgrade that package, or remove it first.");
        if (!File.Exists(unit) || Read(unit, () => TextFile.Read(unit)).StartsWith(Header, StringComparison.Ordinal)) return;
        throw new CommandException(
            $"{unit} exists, and this command did not write it. Move your settings to a drop-in with \"systemctl edit consul-fast\", "
            + "and delete the file.");
    }

    /// <summary>Copies the binary, unless the installed path already leads to it.</summary>
    public void WriteBinary(string binary)
    {
        string path = $"{prefix}/bin/consul-fast";
        if (Read(root + path, () => SymbolicLinks.Resolve(root + path) == SymbolicLinks.Resolve(binary))) return;
        if (File.Exists(Path.Combine(Path.GetDirectoryName(binary)!, "consul-fast.dll")) || Path.GetFileName(binary) == "dotnet")
            throw new CommandException($"This build consists of several files. Use the native binary, or link {root + path} to this one.");
        Write(path, Read(binary, () => File.ReadAllBytes(binary)), Executable);
    }

    /// <summary>Writes the scripts, drop-ins and man page that the unit refers to.</summary>
    public void WriteSupportFiles()
    {
        foreach (string name in s_package.Names.Where(static name => name != PackagedUnit))
        {
            string text = ReadRelocated(name);
            bool isScript = text.StartsWith("#!", StringComparison.Ordinal);
            Write($"{prefix}/{name}", Encoding.UTF8.GetBytes(text), isScript ? Executable : Readable);
        }
    }

    public void WriteUnit() => Write(UnitPath, Encoding.UTF8.GetBytes(Header + ReadRelocated(PackagedUnit)), Readable);

    private static T Read<T>(string path, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            throw new CommandException(GoErrors.File("read", path, ex));
        }
    }

    /// <summary>The service's user must be able to enter the directory, whatever the umask is.</summary>
    private static void CreateDirectory(string path)
    {
        if (Directory.Exists(path)) return;
        CreateDirectory(Path.GetDirectoryName(path)!);
        Directory.CreateDirectory(path);
        PlatformFiles.SetMode(path, Executable);
        DiskSync.SyncParentDirectory(path);
    }

    private string ReadRelocated(string name) => ((string[])["bin", "lib", "share"]).Aggregate(
        Encoding.UTF8.GetString(s_package.Read(name)),
        (text, folder) => text.Replace($"/usr/{folder}/consul-fast", $"{prefix}/{folder}/consul-fast", StringComparison.Ordinal));

    private void Write(string path, byte[] content, UnixFileMode mode)
    {
        string target = Path.GetFullPath(root + path);
        try
        {
            CreateDirectory(Path.GetDirectoryName(target)!);
            using var file = AtomicFile.Prepare(target, content, durable: true);
            file.SetMode(mode);
            file.Replace();
            DiskSync.SyncParentDirectory(target);
        }
        catch (Exception ex) when (GoErrors.IsFileError(ex))
        {
            string hint = path == UnitPath ? "" : ", or choose another directory with -prefix";
            throw new CommandException($"{GoErrors.File("write", target, ex)}. Correct that{hint}, and run the command again.");
        }

        output.WriteLine($"Wrote {target}");
    }
}
