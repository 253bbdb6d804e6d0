using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Consul.Fast.Architecture.Tests;

/// <summary>The runtime's sync APIs discard fsync errors, so all code uses <c>DiskSync</c>.</summary>
public sealed class DiskSyncTests
{
    /// <summary>Recovers the error that the runtime has discarded.</summary>
    private const string PortableSync = "src/Net/Platform/Portable/PortableFileCalls.cs";

    [Fact]
    public void Runtime_sync_apis_are_not_used() =>
        Offences.None(FindUncheckedSyncs([.. Repository.Sources.Where(static file => file.Path != PortableSync)]));

    [Theory]
    [InlineData("file.Flush(true);", 1)]
    [InlineData("file?.Flush(flushToDisk: true);", 1)]
    [InlineData("file.Flush(durable);", 1)]
    [InlineData("RandomAccess.FlushToDisk(file.SafeFileHandle);", 1)]
    [InlineData("file.Flush(); Flush(durable);", 0)]
    public void Unchecked_sync_is_found(string statement, int expected)
    {
        string source = $"class C {{ void M(FileStream file, bool durable) {{ {statement} }} void Flush(bool all) {{ }} }}";
        Assert.Equal(expected, FindUncheckedSyncs([SourceFile.Create("src/Net/X.cs", source)]).Count());
    }

    private static IEnumerable<string> FindUncheckedSyncs(IReadOnlyList<SourceFile> files)
    {
        var compilation = CSharpCompilation.Create(
            "All",
            [CSharpSyntaxTree.ParseText("global using System.IO;"), .. files.Select(static file => file.Tree.SyntaxTree)],
            [MetadataReference.CreateFromFile(typeof(FileStream).Assembly.Location)]);
        return from file in files
               from name in file.Tree.DescendantNodes().OfType<IdentifierNameSyntax>()
               where name.Identifier.Text == "FlushToDisk" || (name.Identifier.Text == "Flush" && IsFileStreamSync(compilation, name))
               select file.At(name, $"{name} discards fsync errors: use DiskSync");
    }

    private static bool IsFileStreamSync(Compilation compilation, IdentifierNameSyntax name) =>
        compilation.GetSemanticModel(name.SyntaxTree).GetSymbolInfo(name).Symbol
            is IMethodSymbol { ContainingType.Name: nameof(FileStream), Parameters.Length: 1 };
}
