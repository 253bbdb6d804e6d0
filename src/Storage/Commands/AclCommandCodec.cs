using System.Buffers;

namespace Consul.Fast.Storage.Commands;

/// <summary>Encodes ACL commands in the wire format that <see cref="CommandCodec"/> uses for all other commands.</summary>
public static class AclCommandCodec
{
    public static void Encode(AclTokenSetRequest request, IBufferWriter<byte> output) =>
        AclTokenSetRequestCodec.Write(CommandCodec.Start(CommandType.AclTokenSet, output), request);

    public static void Encode(AclTokenDeleteRequest request, IBufferWriter<byte> output) =>
        AclTokenDeleteRequestCodec.Write(CommandCodec.Start(CommandType.AclTokenDelete, output), request);

    public static void Encode(AclBootstrapRequest request, IBufferWriter<byte> output) =>
        AclBootstrapRequestCodec.Write(CommandCodec.Start(CommandType.AclBootstrap, output), request);

    public static void Encode(AclPolicySetRequest request, IBufferWriter<byte> output) =>
        AclPolicySetRequestCodec.Write(CommandCodec.Start(CommandType.AclPolicySet, output), request);

    public static void Encode(AclPolicyDeleteRequest request, IBufferWriter<byte> output) =>
        AclPolicyDeleteRequestCodec.Write(CommandCodec.Start(CommandType.AclPolicyDelete, output), request);

    public static void Encode(AclRoleSetRequest request, IBufferWriter<byte> output) =>
        AclRoleSetRequestCodec.Write(CommandCodec.Start(CommandType.AclRoleSet, output), request);

    public static void Encode(AclRoleDeleteRequest request, IBufferWriter<byte> output) =>
        AclRoleDeleteRequestCodec.Write(CommandCodec.Start(CommandType.AclRoleDelete, output), request);

    public static void Encode(AclBindingRuleSetRequest request, IBufferWriter<byte> output) =>
        AclBindingRuleSetRequestCodec.Write(CommandCodec.Start(CommandType.AclBindingRuleSet, output), request);

    public static void Encode(AclBindingRuleDeleteRequest request, IBufferWriter<byte> output) =>
        AclBindingRuleDeleteRequestCodec.Write(CommandCodec.Start(CommandType.AclBindingRuleDelete, output), request);

    public static void Encode(AclAuthMethodSetRequest request, IBufferWriter<byte> output) =>
        AclAuthMethodSetRequestCodec.Write(CommandCodec.Start(CommandType.AclAuthMethodSet, output), request);

    public static void Encode(AclAuthMethodDeleteRequest request, IBufferWriter<byte> output) =>
        AclAuthMethodDeleteRequestCodec.Write(CommandCodec.Start(CommandType.AclAuthMethodDelete, output), request);

    public static void Encode(LegacyAclRequest request, IBufferWriter<byte> output) =>
        LegacyAclRequestCodec.Write(CommandCodec.Start(CommandType.AclLegacy, output), request);
}
