using System.Text.Json;
using System.Text.Json.Serialization;

namespace Consul.Fast.Storage.Import;

/// <summary>
/// Records what has become of Consul's Raft data. The file is outside both Raft directories, so that it outlasts the loss of either.
/// </summary>
/// <param name="Term">The term of Consul's last entry on this server.</param>
/// <param name="Index">The index of that entry.</param>
/// <param name="OriginTerm">The term of the last entry on the server that imports.</param>
/// <param name="OriginIndex">The index of that entry.</param>
/// <param name="Importer">The node ID of the server that imports.</param>
/// <param name="UsesNewestApi">Whether the state is from a Consul version for which <c>api_version</c> defaults to 1.21.</param>
public sealed record ImportRecord(
    ImportStatus Status, ulong Term, ulong Index, ulong OriginTerm, ulong OriginIndex, string Importer, bool UsesNewestApi)
{
    public static string GetPath(string dataDirectory) => Path.Combine(dataDirectory, "consul-import.json");

    /// <summary>Returns null if there is no record.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public static ImportRecord? Read(string dataDirectory)
    {
        string path = GetPath(dataDirectory);
        if (!File.Exists(path)) return null;
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(path), ImportRecordContext.Default.ImportRecord)
                ?? throw new JsonException();
        }
        catch (JsonException ex)
        {
            throw new InvalidDataException($"{path} is damaged", ex);
        }
    }

    public byte[] Encode() => [.. JsonSerializer.SerializeToUtf8Bytes(this, ImportRecordContext.Default.ImportRecord), (byte)'\n'];
}

public enum ImportStatus
{
    /// <summary>This server is storing the state. Raft has not started, so the import may be repeated.</summary>
    Importing,

    /// <summary>This server has stored the state.</summary>
    Imported,

    /// <summary>Another server imports, and this server receives the state through Raft.</summary>
    Following,
}

[JsonSourceGenerationOptions(UseStringEnumConverter = true, RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(ImportRecord))]
internal sealed partial class ImportRecordContext : JsonSerializerContext;
