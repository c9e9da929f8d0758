namespace Redoubt.Operator.Planning.Streams;

/// <summary>A key of a <see cref="KafkaSecret"/>.</summary>
/// <param name="Name">The file in which the process finds it.</param>
/// <param name="Field">The field that chooses another key.</param>
public sealed record KafkaSecretFile(string Name, string Key, string Field);
