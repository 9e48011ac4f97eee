// Package apilist describes the exported API of a module, one line for each fact on which
// a program of another module can rely. A change that breaks such a program removes a line.
// TestAPI in internal/repotest compares the lines with the list in testdata/api.txt.
package apilist

import (
	"fmt"
	"go/types"
	"reflect"
	"slices"
	"strings"
)

// Lines returns the sorted description of pkgs, which are the importable packages of module.
//
// The lines do not change with the names of parameters, with the values of constants, or
// with unexported fields that leave a struct comparable. Nor do they change if a type moves
// to an internal package and leaves an alias behind.
func Lines(module string, pkgs []*types.Package) []string {
	l := list(module, pkgs)
	slices.Sort(l.lines)
	return slices.Compact(l.lines)
}

// Leaks returns the sorted names of the types that occur in the API of pkgs, but that other modules cannot name.
// Such a type is unexported or in an internal package, and has no exported alias.
func Leaks(module string, pkgs []*types.Package) (names []string) {
	l := list(module, pkgs)
	for o := range l.reached {
		names = append(names, l.qualified(o))
	}
	slices.Sort(names)
	return names
}

// list returns a lister that has visited all exported names of pkgs.
func list(module string, pkgs []*types.Package) *lister {
	l := &lister{module: module, importable: pkgs, aliases: map[*types.TypeName]string{}, reached: map[*types.TypeName]bool{}}
	var exported []types.Object
	for _, p := range pkgs {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				exported = append(exported, o)
				l.noteAlias(o)
			}
		}
	}
	for _, o := range exported {
		l.object(o)
	}
	return l
}

type lister struct {
	module     string
	importable []*types.Package
	aliases    map[*types.TypeName]string // the exported names of hidden types
	reached    map[*types.TypeName]bool   // hidden types whose members are listed
	lines      []string
}

func (l *lister) add(format string, args ...any) {
	l.lines = append(l.lines, fmt.Sprintf(format, args...))
}

// hidden reports whether o belongs to the module, and other modules cannot name it.
func (l *lister) hidden(o types.Object) bool {
	ours := o.Pkg() != nil && strings.HasPrefix(o.Pkg().Path()+"/", l.module+"/")
	return ours && !(o.Exported() && slices.Contains(l.importable, o.Pkg()))
}

// qualified returns the name of o with its package, which is relative to the module's root.
func (l *lister) qualified(o types.Object) string {
	switch {
	case o.Pkg() == nil:
		return o.Name()
	case o.Pkg().Path() == l.module:
		return o.Pkg().Name() + "." + o.Name()
	}
	return strings.TrimPrefix(o.Pkg().Path(), l.module+"/") + "." + o.Name()
}

// noteAlias makes o the name of a hidden type, if o is the first alias of one.
func (l *lister) noteAlias(o types.Object) {
	alias, ok := o.(*types.TypeName)
	if !ok || !alias.IsAlias() {
		return
	}
	named, ok := types.Unalias(o.Type()).(*types.Named)
	if ok && l.hidden(named.Obj()) && l.aliases[named.Obj()] == "" {
		l.aliases[named.Obj()] = l.qualified(o)
	}
}

func (l *lister) object(o types.Object) {
	name := l.qualified(o)
	switch o := o.(type) {
	case *types.Const:
		l.add("%s const %s", name, l.text(o.Type()))
	case *types.Var:
		l.add("%s var %s", name, l.text(o.Type()))
	case *types.Func:
		l.add("%s %s", name, l.text(o.Type()))
	case *types.TypeName:
		named, ok := types.Unalias(o.Type()).(*types.Named)
		if ok && (!o.IsAlias() || l.aliases[named.Obj()] == name) {
			l.definition(name, named)
		} else {
			l.add("%s type = %s", name, l.text(o.Type()))
		}
	}
}

// definition lists the type t with its fields and methods.
func (l *lister) definition(name string, t *types.Named) {
	head := name + " type" + l.parameters(t.TypeParams())
	switch u := t.Underlying().(type) {
	case *types.Struct:
		l.add("%s struct", head)
		if types.Comparable(t) {
			l.add("%s is comparable", name)
		}
		for i := range u.NumFields() {
			l.field(name, u.Field(i), u.Tag(i))
		}
	case *types.Interface:
		// One line names all methods, since a new method breaks the implementations of others.
		var methods []string
		for m := range u.Methods() {
			methods = append(methods, m.Name())
		}
		l.add("%s interface{%s}", head, strings.Join(methods, ", "))
	default:
		l.add("%s %s", head, l.text(u))
	}
	ofValue := types.NewMethodSet(t)
	for _, set := range []*types.MethodSet{ofValue, types.NewMethodSet(types.NewPointer(t))} {
		for m := range set.Methods() {
			if !m.Obj().Exported() {
				continue
			}
			receiver := "pointer method"
			if ofValue.Lookup(nil, m.Obj().Name()) != nil {
				receiver = "method"
			}
			l.add("%s.%s %s%s", name, m.Obj().Name(), receiver, l.signature(m.Type().(*types.Signature)))
		}
	}
}

// field lists f if it is exported, with its name in JSON. The fields of an embedded struct
// count as fields of the outer one.
func (l *lister) field(owner string, f *types.Var, tag string) {
	if f.Exported() {
		line := fmt.Sprintf("%s.%s field %s", owner, f.Name(), l.text(f.Type()))
		if inJSON, _, _ := strings.Cut(reflect.StructTag(tag).Get("json"), ","); inJSON != "" && inJSON != "-" {
			line += " json:" + inJSON
		}
		l.add("%s", line)
	} else if inner, ok := f.Type().Underlying().(*types.Struct); ok && f.Embedded() {
		for i := range inner.NumFields() {
			l.field(owner, inner.Field(i), inner.Tag(i))
		}
	}
}
