using System.Diagnostics;
using System.Runtime.InteropServices;
using Consul.Fast.Net.Platform;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Tests.Platform;

public sealed partial class DataOwnerTests : IDisposable
{
    private const string User = "100:1000", Root = "0:0";
    private const int ChangeOwner = 0, OverrideAccess = 1, ActAsOwner = 3, Lease = 28;

    private readonly string _root = Directory.CreateTempSubdirectory("owner-").FullName;
    private readonly List<string> _warnings = [];

    public DataOwnerTests()
    {
        Run("mkdir data data-other && chown 100:1000 data");
        DataOwner.Select($"{_root}/data");
        DataOwner.WarnOnce(_warnings.Add);
    }

    public void Dispose()
    {
        DataOwner.Select(null);
        Directory.Delete(_root, recursive: true);
    }

    [RootFact]
    public void New_files_and_directories_get_the_owner_only_in_the_data_directory()
    {
        PlatformFiles.CreateDirectory($"{_root}/data/a/b/", PlatformFiles.PrivateDirectory);
        Write("data/a/b/file", "data-other/file", "data/../file");
        CurrentPlatform.Files.TryLock($"{_root}/data/lock", out _)!.Dispose();

        Assert.Equal(User, GetOwners("data/a data/a/b data/a/b/file data/lock"));
        Assert.Equal(Root, GetOwners("data-other/file file"));
        Assert.Empty(_warnings);
    }

    [RootFact]
    public void Existing_files_and_directories_retain_their_owner()
    {
        Run("mkdir data/old && echo text > data/file");

        PlatformFiles.CreateDirectory($"{_root}/data/old/new");
        DataOwner.Apply($"{_root}/data/file");

        Assert.Equal((Root, User), (GetOwners("data/old data/file"), GetOwners("data/old/new")));
    }

    [RootFact]
    public void Links_do_not_change_the_owner_of_a_file_elsewhere()
    {
        Run("touch a b && ln -s ../a data/symbolic && ln b data/hard && ln -s ../data-other data/directory");

        Write("data/symbolic", "data/hard", "data/directory/file");
        PlatformFiles.CreateDirectory($"{_root}/data/directory/new");

        Assert.Equal(Root, GetOwners("a b data-other data-other/file data-other/new"));
        Assert.Contains("symbolic link", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [RootFact]
    public void Data_directory_may_itself_be_a_link()
    {
        Run("ln -s data link");
        DataOwner.Select($"{_root}/link/");

        Write("link/file");

        Assert.Equal(User, GetOwners("data/file"));
    }

    [RootFact]
    public void Only_an_owner_who_has_run_an_agent_gets_new_files()
    {
        Assert.Equal(User, GetOwnerAfter("touch id && mkdir raft && chown 100 id raft"));
        Assert.Equal(User, GetOwnerAfter("touch id && chown 100 id"));
        Assert.Equal(Root, GetOwnerAfter("true"));
        Assert.Equal(Root, GetOwnerAfter("mkdir raft && chown 100 raft"));
        Assert.Equal(Root, GetOwnerAfter("touch id"));
        Assert.Equal(Root, GetOwnerAfter("touch id && chown 101 id"));
        Assert.Equal(Root, GetOwnerAfter("touch id && mkdir raft && chown 100 id"));
        Assert.Empty(_warnings);

        string GetOwnerAfter(string script)
        {
            Run($"cd data && rm -rf id raft file && {script}");
            DataOwner.Select(null);
            DataOwner.SelectIfUsedByOwner($"{_root}/data", $"{_root}/data/id", $"{_root}/data/raft");
            Write("data/file");
            return GetOwners("data/file");
        }
    }

    [RootFact]
    public void Root_retains_its_files_without_all_capabilities()
    {
        Run("chmod 777 data");

        foreach (int capability in (int[])[ChangeOwner, OverrideAccess, ActAsOwner])
            RunWithout(capability, () => Write($"data/{capability}"));

        Assert.Equal(Root, GetOwners("data/*"));
        Assert.Contains("capabilities", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    [RootFact]
    public void Other_users_of_a_file_are_detected_with_the_capabilities_of_a_container()
    {
        Write("data/file");
        using SafeFileHandle file = File.OpenHandle($"{_root}/data/file", access: FileAccess.Write, share: FileShare.ReadWrite);

        RunWithout(Lease, () =>
        {
            Assert.False(CurrentPlatform.Files.HasOtherUser(file));
            using SafeFileHandle other = File.OpenHandle($"{_root}/data/file", share: FileShare.ReadWrite);
            Assert.True(CurrentPlatform.Files.HasOtherUser(file));
        });

        Assert.Equal(User, GetOwners("data/file"));
    }

    /// <summary>
    /// Capabilities belong to a thread, so the action gets a new one. It completes no task, because a continuation could run on it, or on a
    /// thread that inherits its capabilities.
    /// </summary>
    private static void RunWithout(int capability, Action action)
    {
        Exception? failure = null;
        var thread = new Thread(() => failure = Record.Exception(() =>
        {
            uint[] header = [0x20080522, 0], sets = new uint[6];
            Assert.Equal(0, ReadCapabilities(header, sets));
            sets[0] &= ~(1u << capability);
            Assert.Equal(0, SetCapabilities(header, sets));
            action();
        }));
        thread.Start();
        thread.Join();
        Assert.Null(failure);
    }

    [LibraryImport("libc", EntryPoint = "capget")]
    private static partial int ReadCapabilities(Span<uint> header, Span<uint> sets);

    [LibraryImport("libc", EntryPoint = "capset")]
    private static partial int SetCapabilities(Span<uint> header, Span<uint> sets);

    private void Write(params string[] paths)
    {
        foreach (string path in paths) PlatformFiles.WriteAllText($"{_root}/{path}", "text");
    }

    private string GetOwners(string paths) => string.Join(' ', Run($"stat -c %u:%g {paths}").Trim().Split('\n').Distinct());

    private string Run(string script)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", script]) { WorkingDirectory = _root, RedirectStandardOutput = true };
        using Process shell = Process.Start(start)!;
        string output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
        return output;
    }
}
