using System.Text;
using System.Text.RegularExpressions;
using Consul.Fast.Fuzz.Mutation;

namespace Consul.Fast.Fuzz.Engine;

/// <summary>A defect that an input exposed.</summary>
/// <param name="Title">Identifies the defect: findings with the same title are duplicates.</param>
internal sealed partial record Finding(string Title, string Details)
{
    public const string DescriptionSuffix = ".txt";

    /// <summary>Whether the input took too long, which may have other causes than the input, such as compilation.</summary>
    public bool IsSlow { get; init; }

    public bool IsSaved => Directory.EnumerateFiles(Workspace.Folder(Workspace.Findings), FileName, SearchOption.AllDirectories).Any();

    private string FileName => Workspace.Hash(Encoding.UTF8.GetBytes(Title));

    /// <summary>Names a finding after the kind of failure in a text, and the innermost methods of the product in its stack trace.</summary>
    public static Finding FromTrace(string trace)
    {
        IEnumerable<string> methods = ProductFrame().Matches(trace).Select(static match => match.Groups[1].Value).Take(2);
        string kind = FailureKind().Match(trace) is { Success: true } failure ? failure.Value : "crash";
        return new Finding(string.Join(" in ", methods.Prepend(kind)), trace);
    }

    /// <summary>Returns the paths of the saved inputs.</summary>
    public static string[] ListSaved() => Array.FindAll(
        Directory.GetFiles(Workspace.Folder(Workspace.Findings), "*", SearchOption.AllDirectories),
        static path => !Path.HasExtension(path));

    public void Save(string target, byte[] input)
    {
        string path = Path.Combine(Workspace.Folder(Workspace.Findings, target), FileName);
        Workspace.Write(path + DescriptionSuffix, Encoding.UTF8.GetBytes($"{Title}\n\n{Details}\n\nInput:\n{Tree.Describe(input)}\n"));
        Workspace.Write(path, input);
    }

    [GeneratedRegex(@" at Consul\.Fast\.(?!Fuzz\.)([^(\s]+)")]
    private static partial Regex ProductFrame();

    [GeneratedRegex(@"Stack overflow|invariant violated|\w+Exception")]
    private static partial Regex FailureKind();
}
