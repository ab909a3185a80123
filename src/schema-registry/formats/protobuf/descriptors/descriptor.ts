/** The parts of `google/protobuf/descriptor.proto` that schemas consist of, with its names of fields. */

export type OptionsObject = Record<string, unknown>;

export interface FieldDescriptor {
  name?: string | undefined;
  number?: number | undefined;
  /** E.g. `LABEL_REPEATED`. */
  label?: string | undefined;
  /** E.g. `TYPE_INT32`. */
  type?: string | undefined;
  type_name?: string | undefined;
  extendee?: string | undefined;
  default_value?: string | undefined;
  options?: OptionsObject | undefined;
  oneof_index?: number | undefined;
  json_name?: string | undefined;
  proto3_optional?: boolean | undefined;
}

export interface RangeDescriptor {
  start?: number | undefined;
  /** Exclusive for a message's range, inclusive for an enum's. */
  end?: number | undefined;
  options?: OptionsObject | undefined;
}

export interface EnumDescriptor {
  visibility?: string | undefined;
  name?: string | undefined;
  value?: { name?: string | undefined; number?: number | undefined; options?: OptionsObject | undefined }[] | undefined;
  options?: OptionsObject | undefined;
  reserved_range?: RangeDescriptor[] | undefined;
  reserved_name?: string[] | undefined;
}

export interface MessageDescriptor {
  visibility?: string | undefined;
  name?: string | undefined;
  field?: FieldDescriptor[] | undefined;
  extension?: FieldDescriptor[] | undefined;
  nested_type?: MessageDescriptor[] | undefined;
  enum_type?: EnumDescriptor[] | undefined;
  extension_range?: RangeDescriptor[] | undefined;
  oneof_decl?: { name?: string | undefined; options?: OptionsObject | undefined }[] | undefined;
  options?: OptionsObject | undefined;
  reserved_range?: RangeDescriptor[] | undefined;
  reserved_name?: string[] | undefined;
}

export interface MethodDescriptor {
  name?: string | undefined;
  input_type?: string | undefined;
  output_type?: string | undefined;
  options?: OptionsObject | undefined;
  client_streaming?: boolean | undefined;
  server_streaming?: boolean | undefined;
}

export interface FileDescriptor {
  name?: string | undefined;
  package?: string | undefined;
  dependency?: string[] | undefined;
  public_dependency?: number[] | undefined;
  option_dependency?: string[] | undefined;
  weak_dependency?: number[] | undefined;
  message_type?: MessageDescriptor[] | undefined;
  enum_type?: EnumDescriptor[] | undefined;
  service?:
    | { name?: string | undefined; method?: MethodDescriptor[] | undefined; options?: OptionsObject | undefined }[]
    | undefined;
  extension?: FieldDescriptor[] | undefined;
  options?: OptionsObject | undefined;
  syntax?: string | undefined;
  /** E.g. `EDITION_2023`. */
  edition?: string | undefined;
}

/** The message types of options. */
export type OptionsType =
  | 'FileOptions'
  | 'MessageOptions'
  | 'FieldOptions'
  | 'OneofOptions'
  | 'EnumOptions'
  | 'EnumValueOptions'
  | 'ServiceOptions'
  | 'MethodOptions'
  | 'ExtensionRangeOptions';
