using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Architecture.Tests;

/// <summary>
/// User-supplied text is read through <c>TextFile</c> or <c>TextInput</c>, which handle byte-order marks, UTF-16 and CR line endings.
/// Code that reads files or standard input in another way is listed here with the reason.
/// </summary>
public sealed class TextFileTests
{
    private const string Stored = "files that the agent wrote";
    private const string SystemFiles = "files of the kernel or the operating system";
    private const string Raw = "bytes that must stay unchanged";

    /// <summary>Folders and files.</summary>
    private static readonly Dictionary<string, string> s_allowed = new()
    {
        ["src/Net/Text/TextFile.cs"] = "the reader",
        ["src/Daemon/Cli/TextInput.cs"] = "the reader of standard input",

        ["src/Storage/"] = Stored,
        ["src/Daemon/Agent/Persistence/AutoConfigFile.cs"] = Stored,
        ["src/Daemon/Agent/Persistence/StateFiles.cs"] = Stored,
        ["src/Daemon/Agent/Persistence/TokenFile.cs"] = Stored,
        ["src/Daemon/Compatibility/ImportCheck.cs"] = Stored,
        ["src/Daemon/Files/LineFile.cs"] = Stored,
        ["src/Daemon/Host/PidFile.cs"] = Stored,
        ["src/Daemon/Pools/ClusterIdentity.cs"] = Stored,
        ["src/Daemon/Server/Restore/InitialSnapshot.cs"] = Raw,

        ["src/Net/Platform/"] = SystemFiles,
        ["src/Daemon/Outbound/ServicePorts.cs"] = SystemFiles,

        ["src/Daemon/Cli/Execution/ExecCommand.cs"] = Raw,
        ["src/Daemon/Cli/Init/InitRebuildCommand.cs"] = Raw,
        ["src/Daemon/Cli/Kv/KvData.cs"] = Raw,
        ["src/Daemon/Cli/Kv/KvPutCommand.cs"] = Raw,
        ["src/Daemon/Cli/Migrate/ConsulData.cs"] = Raw,
        ["src/Daemon/Cli/Snapshot/"] = Raw,
        ["src/Daemon/Cli/Systemd/ServiceInstallation.cs"] = Raw,
        ["src/Daemon/Host/ConfigWatch.cs"] = "hashes the bytes to detect changes",
        ["src/Net/Tls/PemFiles.cs"] = "hashes the bytes to detect changes",

        ["src/Daemon/Cli/Demo/"] = "the output of agents, and the lines of the control port",
        ["src/Daemon/Cli/Operator/OperatorRaftRecoverCommand.cs"] = "an interactive confirmation",
        ["src/Daemon/Cli/ShellFiles.cs"] = "edits shell startup files, whose line endings belong to the shell",
        ["src/Daemon/Host/NodeIdFile.cs"] = "one ASCII word; the runtime detects a byte-order mark",
        ["src/Daemon/Server/Acl/BootstrapReset.cs"] = "one ASCII number; the runtime detects a byte-order mark",
        ["src/Daemon/Http/Ui/"] = "files that the browser interprets",
    };

    [Fact]
    public void User_files_are_read_through_one_reader() => Offences.OnlyKnown(
        from file in Repository.Sources
        where file.Project.Length > 0
        from node in FindReads(file)
        select (s_allowed.Keys.FirstOrDefault(location => file.Path.StartsWith(location, StringComparison.Ordinal)) ?? file.Path,
            file.At(node, $"{node} bypasses the text decoder: use TextFile or TextInput")),
        s_allowed.Keys.ToHashSet());

    [Theory]
    [InlineData("File.ReadAllText(path);", 1)]
    [InlineData("System.IO.File.ReadAllBytesAsync(path);", 1)]
    [InlineData("File.OpenText(path); File.OpenRead(path);", 2)]
    [InlineData("_ = new StreamReader(path);", 1)]
    [InlineData("context.In.CopyTo(buffer);", 1)]
    [InlineData("KvData.ReadAsync(argument, context);", 1)]
    [InlineData("X509Certificate2.CreateFromPemFile(path);", 1)]
    [InlineData("TextFile.Read(path); File.Exists(path);", 0)]
    public void Direct_read_is_found(string statement, int expected) =>
        Assert.Equal(expected, FindReads(SourceFile.Create("src/Net/X.cs", $"class C {{ void M() {{ {statement} }} }}")).Count());

    private static IEnumerable<SyntaxNode> FindReads(SourceFile file) => file.Tree.DescendantNodes().Where(static node => node switch
    {
        ObjectCreationExpressionSyntax creation => creation.Type.ToString() == "StreamReader",
        MemberAccessExpressionSyntax access => (GetLastName(access.Expression), access.Name.Identifier.Text) switch
        {
            ("File", var member) => member.StartsWith("Read", StringComparison.Ordinal) || member is "Open" or "OpenRead" or "OpenText",
            ("context" or "Console", "In") or ("KvData", _) or (_, "CreateFromPemFile" or "ImportFromPemFile") => true,
            _ => false,
        },
        _ => false,
    });

    private static string GetLastName(ExpressionSyntax expression) => expression switch
    {
        MemberAccessExpressionSyntax access => access.Name.Identifier.Text,
        IdentifierNameSyntax name => name.Identifier.Text,
        _ => "",
    };
}
