using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Architecture.Tests;

/// <summary>A call that blocks its thread until an external event occurs.</summary>
/// <param name="Location">The <c>path::Member</c> that contains the call.</param>
internal sealed record BlockingCall(string Location, string Kind, string What);

/// <summary>Finds blocking framework calls, including those that only appear to be asynchronous.</summary>
internal static class BlockingCalls
{
    public const string Names = "names";
    public const string Waits = "waits";
    public const string Sockets = "sockets";
    public const string Processes = "processes";
    public const string Chains = "chains";
    public const string Files = "files";

    private const string Disk = "a thread that may wait for the disk";
    private const string Signal = "a TaskCompletionSource";

    /// <summary>
    /// Per type: the kind, the recommended alternative, and the blocking members. "*" matches all members; a "-" prefix excludes one.
    /// </summary>
    private static readonly Dictionary<string, (string Kind, string Instead, string[] Members)> s_types = new()
    {
        // The async members of Dns also block a thread pool thread.
        ["Dns"] = (Names, "NameResolver", ["*", "-GetHostName"]),
        ["Task"] = (Waits, "await", ["Wait", "WaitAll", "WaitAny", "Result"]),
        ["ValueTask"] = (Waits, "await", ["Result"]),
        ["TaskAwaiter"] = (Waits, "await", ["GetResult"]),
        ["ValueTaskAwaiter"] = (Waits, "await", ["GetResult"]),
        ["ConfiguredTaskAwaiter"] = (Waits, "await", ["GetResult"]),
        ["ConfiguredValueTaskAwaiter"] = (Waits, "await", ["GetResult"]),
        ["Thread"] = (Waits, "await", ["Sleep", "Join"]),
        ["DedicatedWork"] = (Waits, "await", ["Wait"]),
        ["Monitor"] = (Waits, "a channel", ["Wait"]),
        ["SemaphoreSlim"] = (Waits, "WaitAsync", ["Wait"]),
        ["ManualResetEventSlim"] = (Waits, Signal, ["Wait"]),
        ["WaitHandle"] = (Waits, Signal, ["WaitOne", "WaitAny", "WaitAll", "SignalAndWait"]),
        ["SpinWait"] = (Waits, Signal, ["SpinUntil"]),
        ["CountdownEvent"] = (Waits, "Task.WhenAll", ["Wait"]),
        ["Barrier"] = (Waits, "Task.WhenAll", ["SignalAndWait"]),
        ["BlockingCollection"] = (Waits, "a channel", [".ctor"]),
        ["Socket"] = (Sockets, "the asynchronous call",
            ["Connect", "Accept", "Receive", "ReceiveFrom", "Send", "SendTo", "SendFile", "Disconnect", "Poll", "Select"]),
        ["TcpClient"] = (Sockets, "Socket.ConnectAsync", [".ctor", "Connect"]),
        ["UdpClient"] = (Sockets, "the asynchronous call", ["Send", "Receive"]),
        ["HttpMessageInvoker"] = (Sockets, "SendAsync", ["Send"]),
        ["Process"] = (Processes, "ChildProcess", ["Start", "WaitForExit"]),
        // Downloads from the URLs in certificates unless the chain policy forbids it.
        ["X509Chain"] = (Chains, "a TLS stream with ChainPolicies", ["Build"]),
        ["File"] = (Files, Disk, ["*"]),
        ["TextFile"] = (Files, Disk, ["*"]),
        ["Directory"] = (Files, Disk, ["*"]),
        ["RandomAccess"] = (Files, Disk, ["*"]),
        ["FileStream"] = (Files, Disk, [".ctor", "Flush"]),
        ["FileInfo"] = (Files, Disk, [".ctor"]),
        ["DirectoryInfo"] = (Files, Disk, [".ctor"]),
    };

    private static readonly HashSet<string> s_members =
        [.. s_types.Values.SelectMany(static type => type.Members).Where(static member => char.IsLetter(member[0]))];

    /// <summary>Types whose members all block, or whose constructor blocks.</summary>
    private static readonly HashSet<string> s_names =
        [.. s_types.Where(static type => type.Value.Members[0] is "*" or ".ctor").Select(static type => type.Key)];

    private const string Usings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    private static readonly Lazy<MetadataReference[]> s_platform = new(static () =>
    [
        .. from path in ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
           select MetadataReference.CreateFromFile(path),
    ]);

    /// <summary>Returns all blocking calls in the files, which are analyzed as one compilation.</summary>
    public static IEnumerable<BlockingCall> In(IReadOnlyCollection<SourceFile> files)
    {
        CSharpCompilation compilation = Compile(files);
        return files.AsParallel().SelectMany(file => In(file, compilation.GetSemanticModel(file.Tree.SyntaxTree)));
    }

    /// <summary>Compiles the files against the framework. Generated code is missing, so some names do not resolve.</summary>
    public static CSharpCompilation Compile(IEnumerable<SourceFile> files) => CSharpCompilation.Create(
        "All",
        [CSharpSyntaxTree.ParseText(Usings), .. files.Select(static file => file.Tree.SyntaxTree)],
        s_platform.Value,
        new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, allowUnsafe: true));

    private static IEnumerable<BlockingCall> In(SourceFile file, SemanticModel model)
    {
        foreach (SyntaxNode node in file.Tree.DescendantNodes().Where(MayBlock))
        {
            SymbolInfo found = model.GetSymbolInfo(node);
            if ((found.Symbol ?? found.CandidateSymbols.FirstOrDefault()) is not { ContainingType: { } type } symbol) continue;
            if (GetRule(type, symbol.Name) is not var (kind, instead)) continue;
            yield return new BlockingCall(
                GetLocation(file, node), kind, file.At(node, $"{type.Name}.{symbol.Name} blocks its thread: use {instead}"));
        }
    }

    private static (string Kind, string Instead)? GetRule(INamedTypeSymbol type, string member)
    {
        for (INamedTypeSymbol? owner = type; owner is not null; owner = owner.BaseType)
        {
            bool isPlatform = owner.Name is "TextFile" or "DedicatedWork"
                || owner.ContainingNamespace.ToDisplayString().StartsWith("System", StringComparison.Ordinal);
            if (!isPlatform || !s_types.TryGetValue(owner.Name, out (string Kind, string Instead, string[] Members) rule)) continue;
            bool isWhole = rule.Members[0] == "*" && !rule.Members.Contains("-" + member);
            if (isWhole || rule.Members.Contains(member)) return (rule.Kind, rule.Instead);
        }

        return null;
    }

    /// <summary>Syntactic prefilter: symbol resolution is slow, so only names that could match a rule are resolved.</summary>
    private static bool MayBlock(SyntaxNode node) => node switch
    {
        MemberAccessExpressionSyntax { Expression: PredefinedTypeSyntax } => false,
        MemberAccessExpressionSyntax access => s_members.Contains(GetLast(access)) || s_names.Contains(GetLast(access.Expression)),
        MemberBindingExpressionSyntax binding => s_members.Contains(binding.Name.Identifier.Text),
        ObjectCreationExpressionSyntax made => s_names.Contains(GetLast(made.Type)),
        // Target-typed new: the syntax does not name the type.
        ImplicitObjectCreationExpressionSyntax => true,
        _ => false,
    };

    private static string GetLast(SyntaxNode name) => name switch
    {
        MemberAccessExpressionSyntax access => access.Name.Identifier.Text,
        QualifiedNameSyntax qualified => qualified.Right.Identifier.Text,
        SimpleNameSyntax simple => simple.Identifier.Text,
        _ => "",
    };

    private static string GetLocation(SourceFile file, SyntaxNode node)
    {
        MemberDeclarationSyntax? member = node.Ancestors().OfType<MemberDeclarationSyntax>().FirstOrDefault();
        string name = member switch
        {
            MethodDeclarationSyntax method => method.Identifier.Text,
            PropertyDeclarationSyntax property => property.Identifier.Text,
            ConstructorDeclarationSyntax => "new",
            BaseFieldDeclarationSyntax field => field.Declaration.Variables[0].Identifier.Text,
            _ => member?.Kind().ToString() ?? "",
        };
        return $"{file.Path}::{name}";
    }
}
