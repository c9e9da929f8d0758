namespace Redoubt.Migration.Logical;

/// <summary>Why an import does not go on until the user asks again.</summary>
/// <param name="Request">The <see cref="ImportRun.RequestOf"/> that has failed. Any other one resumes.</param>
/// <param name="ReleaseAtMs">When the slot of an unfinished copy is dropped, in Unix milliseconds; null: there is none.</param>
internal sealed record ImportFailure(string Reason, string Request, long? ReleaseAtMs);
