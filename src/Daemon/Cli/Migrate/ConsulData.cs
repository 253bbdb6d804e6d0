using Consul.Fast.Daemon.Files;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Log;

namespace Consul.Fast.Daemon.Cli.Migrate;

/// <summary>The files in a Consul agent's data directory that Consul.Fast can use. The directory is only read.</summary>
internal sealed class ConsulData
{
    public const string NodeIdFile = "node-id";
    public const string TokenFile = "acl-tokens.json";
    public const string LanKeyringFile = "serf/local.keyring";
    public const string WanKeyringFile = "serf/remote.keyring";

    private const string SerfSnapshotFile = "serf/local.snapshot";

    private readonly SortedDictionary<string, byte[]> _files = new(StringComparer.Ordinal);

    private ConsulData(string root) => Root = root;

    public string Root { get; }

    /// <summary>The content of the files that can be carried over, by relative path.</summary>
    public IReadOnlyDictionary<string, byte[]> Files => _files;

    /// <summary>Whether the agent has not left its cluster, according to its Serf snapshot.</summary>
    public bool IsMember { get; private set; }

    /// <summary>Whether the directory has a file that only servers of Consul 1.15.3 and later write.</summary>
    public bool HasServerMetadata { get; private set; }

    /// <exception cref="CommandException">The directory or one of its files cannot be read.</exception>
    public static ConsulData Read(string root)
    {
        var data = new ConsulData(root);
        data.ReadDirectory("");
        return data;
    }

    /// <summary>Returns the number of files directly inside a subdirectory.</summary>
    public int CountFiles(string directory) => _files.Keys.Count(name => Path.GetDirectoryName(name) == directory);

    /// <summary>Copies the files that the target lacks, and returns their number.</summary>
    /// <exception cref="CommandException">The target is unsuitable or cannot be written. Nothing was copied.</exception>
    public int CopyTo(string target)
    {
        string source = Access(Root, SymbolicLinks.Resolve) + Path.DirectorySeparatorChar;
        var copies = new NewFiles();
        int count = 0;
        foreach ((string name, byte[] content) in _files)
        {
            string path = Path.Combine(target, name);
            if (Access(path, SymbolicLinks.Resolve).StartsWith(source, StringComparison.Ordinal))
                throw new CommandException($"-copy-to must be outside Consul's data directory {Root}. Nothing was copied.");
            if (!Path.Exists(path))
            {
                copies.Add(path, content);
                count++;
            }
            else if (!Access(path, File.ReadAllBytes).AsSpan().SequenceEqual(content))
            {
                throw new CommandException(
                    $"{path} already exists with other content and is never overwritten. Use a new directory. Nothing was copied.");
            }
        }

        copies.Write();
        return count;
    }

    /// <summary>Lists each directory instead of testing for files, because a test cannot tell a missing file from a denied one.</summary>
    private void ReadDirectory(string directory)
    {
        foreach (string path in Access(Path.Combine(Root, directory), Directory.GetFileSystemEntries))
        {
            string name = Path.Combine(directory, Path.GetFileName(path));
            if (name is "serf" or "services" or "services/configs" or "checks" or "checks/state") ReadDirectory(name);
            else if (name == "raft" && Directory.Exists(path)) _ = Access(path, Directory.GetFileSystemEntries);
            else if (name == SerfSnapshotFile) IsMember = HasMembers(Access(path, File.ReadAllLines));
            else if (name == ForeignData.ServerMetadataFile) HasServerMetadata = true;
            else if (IsPortable(name) && !Directory.Exists(path)) _files[name] = Access(path, File.ReadAllBytes);
        }
    }

    private static bool IsPortable(string name) => name is NodeIdFile or TokenFile or LanKeyringFile or WanKeyringFile
        || (name.Split('/') is ["services" or "checks", _, ..] && !name.EndsWith("tmp", StringComparison.Ordinal));

    private static bool HasMembers(string[] snapshot) =>
        Array.FindLastIndex(snapshot, static line => line.StartsWith("alive: ", StringComparison.Ordinal))
        > Array.LastIndexOf(snapshot, "leave");

    private static T Access<T>(string path, Func<string, T> read)
    {
        try
        {
            return read(path);
        }
        catch (UnauthorizedAccessException)
        {
            throw new CommandException($"open {path}: permission denied. Run this command as Consul's user or as root.");
        }
        catch (IOException ex)
        {
            throw new CommandException(GoErrors.File("open", path, ex));
        }
    }
}
