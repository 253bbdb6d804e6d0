using System.Text;
using Microsoft.CodeAnalysis.CSharp;

namespace Consul.Fast.Storage.Generator.Model;

/// <param name="Member">The property name; <c>Part.Property</c> for a field of an inlined part.</param>
/// <param name="Key">The field's name on the wire.</param>
/// <param name="Standin">The expression written in place of null; empty to write null.</param>
internal sealed record FieldModel(string Member, string Key, TypeModel Type, FieldOptions Options, string Standin = "")
{
    /// <summary>Whether this is a Raft index field, which versions a record and is not part of its content.</summary>
    public bool IsIndex => Key is "CreateIndex" or "ModifyIndex";

    /// <summary>Whether this is a duration in nanoseconds, as indicated by the <c>Ns</c> suffix of the property name.</summary>
    public bool IsDuration => Type.Shape == Shape.Int64 && Member.EndsWith("Ns", StringComparison.Ordinal);

    /// <summary>The protobuf field number; 0 if the field is not encoded in protobuf, which includes all inlined fields.</summary>
    public int Number => Part.Length == 0 ? Options.Number : 0;

    /// <summary>The expression for the field's value if the input lacks its key.</summary>
    public string Default => Options.Default == 0 ? Type.Default : $"{Options.Default}";

    /// <summary>The member path as a single identifier.</summary>
    public string Identifier => Member.Replace(".", "");

    /// <summary>The inlined part that contains the field; empty for the struct's own fields.</summary>
    public string Part => Member.Substring(0, Math.Max(0, Member.IndexOf('.')));

    /// <summary>The struct property that is, or contains, this field.</summary>
    public string Property => Part.Length > 0 ? Part : Member;

    /// <summary>The key in configuration files.</summary>
    public string FileKey => Options.FileKey.Length > 0 ? Options.FileKey : SnakeCase(Key);

    /// <summary>The local variable that holds the field while its struct is decoded.</summary>
    public string Local
    {
        get
        {
            string name = char.ToLowerInvariant(Member[0]) + Identifier.Substring(1);
            if (name == "reader") return "reader_";
            return SyntaxFacts.GetKeywordKind(name) == SyntaxKind.None ? name : "@" + name;
        }
    }

    /// <summary>Returns the expression that reads the field from the given instance.</summary>
    public string FormatAccess(string owner) => Standin.Length == 0 ? $"{owner}.{Member}" : $"({owner}.{Member} ?? {Standin})";

    /// <summary>Converts a name to snake case: <c>GRPCUseTLS</c> becomes <c>grpc_use_tls</c>.</summary>
    private static string SnakeCase(string name)
    {
        var text = new StringBuilder();
        for (int i = 0; i < name.Length; i++)
        {
            bool startsWord = i > 0 && char.IsUpper(name[i])
                && (char.IsLower(name[i - 1]) || (char.IsUpper(name[i - 1]) && i + 1 < name.Length && char.IsLower(name[i + 1])));
            if (startsWord) text.Append('_');
            text.Append(char.ToLowerInvariant(name[i]));
        }

        return text.ToString();
    }
}
